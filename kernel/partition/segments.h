// SPDX-License-Identifier: Apache-2.0
// The segments into which Kafka would have divided a partition's log. Pure.
//
// They are the steps of retention, and have nothing to do with the files of a log store. A batch begins the next
// segment if it would exceed segment.bytes or segment.index.bytes, or if its timestamp is more than SegmentSpanMs after
// that of the segment's first batch. A bound never moves once it is set.
//
// The segments cover a suffix of the log. Older records have none, such as those from before cluster version 5.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/base/wire.h"
#include "kernel/log/entry.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::partition {

// Whether an entry has records, and so a timestamp. Compaction leaves gaps and empty batches, whose age is unknown.
bool HasRecords(const log::Entry& entry);

// segment.ms; for a compacted topic, at most max.compaction.lag.ms.
int64_t SegmentSpanMs(const metadata::TopicSettings& settings);

// Compaction and DeleteRecords leave `bytes` and `max_timestamp` as they are, so both are upper bounds.
struct Segment {
  Offset begin;
  Offset end;
  uint64_t bytes = 0;  // of its record batches
  int64_t max_timestamp = -1;
  friend bool operator==(const Segment&, const Segment&) = default;
};

class Segments {
 public:
  // Beyond this the oldest is forgotten, which bounds the memory and the checkpoint.
  static constexpr size_t kCountMax = 10'000;

  // Takes every entry in order, and returns whether it has closed a segment. One that does not follow the last
  // discards all that is known.
  bool Add(const log::Entry& entry, const metadata::TopicSettings& settings);
  // Once a topic is no longer compacted, its segments are discarded, because their sizes are too high.
  void NotePolicy(const metadata::TopicSettings& settings);
  // Closes the last segment if its records are due to leave the disk.
  void CloseIfExpired(const metadata::TopicSettings& settings, int64_t now_ms);
  // Forgets the closed segments that end at `offset` or before.
  void DropBefore(Offset offset);

  bool empty() const { return segments_.empty(); }
  // The newest timestamp of the last segment; -1 if there is none.
  int64_t newest_timestamp() const { return empty() ? -1 : segments_.back().max_timestamp; }
  std::optional<Segment> Holding(Offset offset) const;
  // The beginning of the segment that holds `offset`, or the end of the last one. Empty before the first segment.
  std::optional<Offset> RoundDown(Offset offset) const;
  // Advances from `offset` past the segments whose timestamps are all below `oldest`.
  Offset SkipOlder(Offset offset, int64_t oldest) const;
  // Advances from `offset` past the segments that are followed by at least `kept` bytes.
  Offset SkipExcess(Offset offset, uint64_t kept) const;
  // The bytes of the segments that begin after `offset`.
  uint64_t BytesAfter(Offset offset) const;

  // Varints: the count, and for each segment its begin (only the first), its offsets, its bytes and its max_timestamp;
  // then the first timestamp of the open segment, or -1. Timestamps are written plus one. Last, compacted:u8.
  void Encode(WireWriter& out) const;
  static Segments Decode(WireReader& in);

  friend bool operator==(const Segments&, const Segments&) = default;

 private:
  bool Fits(const log::Entry& batch, const metadata::TopicSettings& settings) const;
  std::vector<Segment>::const_iterator FirstEndingAfter(Offset offset) const;

  std::vector<Segment> segments_;      // each begins where the one before ends
  std::optional<int64_t> open_since_;  // the timestamp of the last segment's first batch; empty if it is closed
  bool compacted_ = false;
};

}  // namespace chronik::partition
