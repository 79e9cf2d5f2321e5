// SPDX-License-Identifier: Apache-2.0
// How far one replica has compacted its log, and whether another pass is due. Pure. It is the local state of the
// replica's checkpoint, so a restart goes on from it.
#pragma once

#include <cstdint>
#include <optional>

#include "kernel/metadata/topic_config.h"
#include "kernel/partition/gap_planner.h"

namespace chronik::partition {

struct CompactionProgress {
  // A place in the log, and when something there may go.
  struct Expiry {
    WallTime due;
    LogIndex index;
    friend auto operator<=>(const Expiry&, const Expiry&) = default;
  };

  LogIndex compacted;  // the first entry that no pass has seen; 0: unknown
  Offset compacted_offset{0};
  bool cleared = false;                 // the batches before it have lost their transactional flags
  uint64_t dirty_bytes = 0;             // of record batches and share entries from there on, about
  std::optional<WallTime> dirty_since;  // when the first of them came; none: not looked up yet
  std::optional<Expiry> tombstones;     // the batch whose tombstones may go first
  std::optional<Expiry> markers;        // the next value of markers_expired
  LogIndex markers_expired;             // what is before this entry was compacted delete.retention.ms ago
  Leftovers leftovers;
  uint64_t producers = 0;  // that were known when the leftovers were counted
  friend bool operator==(const CompactionProgress&, const CompactionProgress&) = default;

  uint64_t DirtyBytes(uint64_t log_bytes) const { return compacted != LogIndex{} ? dirty_bytes : log_bytes; }
  // 0 if the new records can wait. Else Kafka's dirty ratio, or more than 2 once max.compaction.lag.ms is over.
  double Urgency(const metadata::TopicSettings& settings, uint64_t log_bytes, WallTime now) const;
  // The markers wait anew once their batches have lost their flags.
  void SetCleared(bool is_cleared);
  void ExpireMarkers(const metadata::TopicSettings& settings, WallTime now);
  // Whether enough leftovers can go to pay for a pass of their own. Fewer go with the next one.
  bool HasLeftoversToMerge(uint64_t log_bytes, uint64_t producers_now) const;

  Bytes Encode() const;
  // An unknown format gives no progress, which costs one pass.
  static CompactionProgress Decode(ByteView bytes);
};

}  // namespace chronik::partition
