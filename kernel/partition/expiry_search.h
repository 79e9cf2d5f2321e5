// SPDX-License-Identifier: Apache-2.0
// Finds the offset at which retention lets a partition begin. A search goes through these stages:
//
//   1. The first segment or batch that retention.ms keeps.
//   2. The first segment or batch that retention.bytes keeps.
//   3. The beginning of the segment that holds the later of the two. As with Kafka, the log start thus rests between
//      large steps, and a consumer that begins there has time to get away from it. Records that are in no segment go
//      once as many are due as a segment would hold.
//   4. The end of the last record before that, because a gap of compaction may stand for records of any age.
//
// Shard thread only.
#pragma once

#include <cstdint>

#include "kernel/partition/internal_bytes.h"
#include "kernel/partition/partition_archive.h"
#include "kernel/partition/retention_hints.h"
#include "kernel/partition/segments.h"

namespace chronik::partition {

class ExpirySearch {
 public:
  enum class Step : uint8_t { kSegment, kBatch };

  ExpirySearch(const PartitionContext& context, const PartitionArchive& archive)
      : context_(context), replica_(context.replica), archive_(archive), segments_(context.retention.segments) {}

  // One at a time. `done` gets at most the last stable offset, and may run inside the call.
  void Run(Step step, Callback<Offset> done);
  bool running() const { return static_cast<bool>(done_); }

  void OnApplied(const log::Entry& entry);
  // Frees what is known of the entries that have left the log.
  void DropTruncated() { internal_.DropBefore(replica_.first_index()); }
  // Call it when the log is replaced or the settings change. A search in progress finds nothing.
  void Forget();

 private:
  // The lowest timestamp that retention.ms keeps now. The topic must have that limit.
  int64_t OldestRetained() const;
  void FindByAge();
  void FindSegmentBySize();
  void CountInternal();
  void CountInternalFrom(LogIndex next, InternalBytes counted);
  uint64_t RecordBytes(LogIndex next, uint64_t dropped) const;
  bool FirstSegmentMayGo() const;
  void FindBySizeIfDue();
  void FindBySize();
  void Walk(LogIndex next, uint64_t dropped);
  void SkipDamaged(LogIndex damaged);
  void RoundDown();
  void AwaitWholeStep(Offset start);
  void SpareGaps(Offset start);
  void FindLastRecord(LogIndex next, Offset found, Offset start);
  Offset due() const;
  bool EndIfStale();
  void Finish(Offset start);

  const PartitionContext& context_;
  replica::Replica& replica_;
  const PartitionArchive& archive_;
  const Segments& segments_;
  RetentionHints hints_;
  InternalBytes internal_;

  // The search in progress.
  Step step_ = Step::kSegment;
  Offset end_;      // the high watermark when it began; records that come meanwhile are not old
  Offset by_age_;   // stage 1
  Offset by_size_;  // stage 2
  bool stale_ = false;
  Callback<Offset> done_;
};

}  // namespace chronik::partition
