// SPDX-License-Identifier: Apache-2.0
// The log of a partition that is filled at given offsets, by a link or by the restore of a deleted topic.
#pragma once

#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "kernel/metadata/topic_config.h"
#include "kernel/partition/entries/copy_state.h"
#include "kernel/records/batch.h"

namespace chronik::link {

// A partition without uncommitted records.
struct LocalLog {
  Offset start{0};
  Offset stable{0};
  Offset end{0};
  std::optional<CopyState> state = {};
  metadata::TopicSettings settings = {};
  std::vector<std::pair<ProducerId, int16_t>> open_transactions = {};  // with their producers' epochs

  bool sealed() const { return state && state->sealed; }
};

struct LogStart {
  Offset offset;
};
using Entry = std::variant<Bytes, CopyState, LogStart>;  // Bytes: a batch

// The markers that abort the log's open transactions.
std::vector<Entry> AbortMarkers(const LocalLog& log, WallTime now);

// Tells apart the batches that two histories have at an offset. It is 0 for one that compaction has changed.
uint32_t Fingerprint(const records::BatchView& batch);
// Compaction of either log may have cleared the transactional flag since the fingerprint was taken.
bool HasFingerprint(const records::BatchView& batch, uint32_t fingerprint);

}  // namespace chronik::link
