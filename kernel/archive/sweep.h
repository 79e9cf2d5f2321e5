// SPDX-License-Identifier: Apache-2.0
// Compares the listing of a partition's objects with its manifest: what is missing, and what is proven unneeded.
//
// Within one history, Raft proves that a chunk which the manifest does not name repeats committed entries, or holds
// deleted ones. Histories fork in two ways, and the chunks of the other branch may be the last copy of their records:
//   - A forced recovery, a failover or a take-over skips many terms. Unnamed chunks from before it are set aside.
//   - A copy of a data directory runs. The sink then has a manifest that this branch has not reached, and is left
//   alone. The lease (lease_watch.h) stops such a copy earlier.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/archive/keys.h"

namespace chronik::archive {

// Bounds the memory of a sweep. The next one finds the rest.
inline constexpr size_t kGarbageMax = 10000;

// By a take-over, and at least as many by raft/recover.cc.
inline constexpr uint64_t kTermsBetweenBranches = 1 << 16;

// Half of them suffice, because the abandoned branch may have gone on holding elections.
inline bool IsRecoveryBetween(Term earlier, Term later) { return later >= earlier + kTermsBetweenBranches / 2; }

struct Sweep {
  // The current manifest is not in the sink. Nothing is garbage then, because an older one may name it.
  bool unpublished = false;
  bool outdated = false;  // the manifest needs a change in this term, to sort behind those of an abandoned branch
  std::string foreign_manifest = {};  // its key; all else is empty then
  Duration took{};
  bool other_sink = false;                // most replicas find what this one misses; likewise
  std::vector<std::string> garbage = {};  // only objects of this cluster that the manifest does not need
  std::vector<Object> set_aside = {};
  std::vector<LogIndex> missing = {};  // the first indexes of chunks that are absent or have the wrong size
  LogIndex first_unnamed{UINT64_MAX};  // no earlier chunk can have a substitute
};

// For the leader of `term`, once it has applied all earlier terms and while it has no change in flight. No later change
// can then name an object of that term or before. The leader has to confirm its leadership after the listing.
class PartitionSweep {
 public:
  struct Leader {
    Term term;
    bool compacted = false;
    std::set<uint64_t> dropped = {};  // the nonces of chunks from before a recovery that it has seen a change drop
    LogIndex applied{UINT64_MAX};
    bool member_lags = false;  // a member's log may lack the latest replacement of a verified chunk
    // Those members know no chunk that begins behind this entry, and none with these nonces.
    LogIndex lagging_end{UINT64_MAX};
    std::set<uint64_t> unknown_to_lagging = {};
    std::string manifest_base = {};  // its key, if the manifest was published as a tail
    bool lists_origins = false;      // the listing includes the clusters whose chunks a restore has inherited
  };

  PartitionSweep(std::string cluster_id, GroupId group, const Manifest& manifest, Leader leader);

  void Add(const Object& object);
  Sweep Finish();

 private:
  bool IsBeforeStart(const ParsedKey& chunk) const;
  bool MayBeNeeded(const ParsedKey& unnamed) const;
  bool IsOfThisBranch(const ParsedKey& chunk) const;

  const std::string cluster_id_;
  const GroupId group_;
  const Leader leader_;
  const std::string manifest_key_;
  const uint64_t version_;
  const bool manifest_is_old_;  // from before a recovery
  std::optional<Chunk> front_;
  std::map<std::string, uint64_t> unseen_;  // the sizes of named chunks, by key; 0 once listed, until Finish
  bool has_base_ = false;
  Sweep sweep_;
};

}  // namespace chronik::archive
