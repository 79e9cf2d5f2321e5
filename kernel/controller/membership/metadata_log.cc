// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/membership/metadata_log.h"

#include <algorithm>
#include <format>
#include <utility>

namespace chronik::controller {

// In a cluster a backup must not be restored: it has forgotten the node's later votes and acknowledgements.
std::string AdviceOnDamage(bool clustered) {
  return clustered ? "; move the data directory aside, and this node joins as a new one. Keep the directory until the "
                     "cluster is healthy: it may hold the only copy of some records (chronikctl log dump)"
                   : "; restore the whole data directory from a backup";
}

Result<MetadataLog> OpenMetadataLog(log::LogStore& store, LogExpectation expected) {
  auto groups = store.ListGroups();
  if (!groups.ok()) return groups.error();
  const bool exists = std::find(groups->begin(), groups->end(), kMetaGroup) != groups->end();
  if (!exists && !groups->empty()) {
    return Error{ErrorCode::kCorrupt, std::format("the log store holds {} partitions but no metadata group{}",
                                                  groups->size(), AdviceOnDamage(expected.clustered))};
  }
  // A standalone node has promised nothing to others, and takes its identity from the log.
  if (exists && expected.fresh && expected.clustered) {
    return Error{ErrorCode::kCorrupt,
                 "the log store holds a log, but identity.json, which says whose it is, was lost; restore it, or move "
                 "the data directory aside to join as a new broker"};
  }
  if (!exists && expected.established) {
    return Error{ErrorCode::kCorrupt,
                 "identity.json says that this node had a log, and the log store is empty: its disk is missing or was "
                 "lost. Mount it; or, if it is lost, remove identity.json too, to join as a new broker"};
  }
  auto opened = store.OpenGroup(kMetaGroup, ShardId(0), !exists);
  if (!opened.ok()) return opened.error();
  const bool blank = opened->bounds.hard_state.term == Term(0) && opened->bounds.last_index == LogIndex(0);
  if (!blank || !expected.revocable) return MetadataLog{*std::move(opened), *std::move(groups)};
  store.CloseGroup(opened->handle);
  CHRONIK_RETURN_IF_ERROR(store.DestroyGroup(kMetaGroup));
  return MetadataLog{{}, {}, true};
}

}  // namespace chronik::controller
