// SPDX-License-Identifier: Apache-2.0
// Finds the segments (segment_meter.h) at the start of a partition, in its tier and in its log.
//
// Reading a whole segment only to delete it would double a broker's disk traffic. So the search reads the first
// kSampleBytes of each, asks the store where segment.ms ends, and extrapolates where segment.bytes ends. It keeps its
// place between calls, and reads no batch twice.
//
// Shard thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "kernel/partition/partition_archive.h"
#include "kernel/partition/segment_meter.h"

namespace chronik::partition {

// Whether an entry has records, and so a timestamp. Compaction leaves gaps and empty batches, whose age is unknown.
bool HasRecords(const log::Entry& entry);

class SegmentSearch {
 public:
  static constexpr uint64_t kSampleBytes = 4 << 20;
  // Beyond this, a call takes the offset that it was asked for as the beginning of a segment.
  static constexpr uint64_t kReadBytesMax = 128 << 20;

  SegmentSearch(const PartitionContext& context, const PartitionArchive& archive)
      : context_(context), replica_(context.replica), archive_(archive) {}

  // Begins at the log start offset, unless the last call has ended there. No call may be in progress.
  void Rewind();
  // Call it when the log is replaced or the settings change. A call in progress fails.
  void Forget() { forgotten_ = true; }
  // Advances to the segment that holds `offset`, which may be the last one and still grow. One call at a time.
  void Advance(Offset offset, Callback<Result<Segment>> done);

 private:
  void Begin(Offset offset, std::optional<LogIndex> index);
  void Continue();
  bool Add(const SegmentMeter::Batch& batch);
  bool AddChunks();
  void FindFirstEntry();
  void Read();
  void OnRead(const std::vector<log::Entry>& entries);
  void FindEndByAge();
  void FindEndBySize(Offset limit);
  void Find(log::ReadBy by, int64_t key, Callback<std::optional<log::Entry>> found);
  bool Survives(const Status& read);
  void Finish(Result<Segment> segment);

  const PartitionContext& context_;
  replica::Replica& replica_;
  const PartitionArchive& archive_;

  std::optional<SegmentMeter> meter_;
  std::optional<Segment> closed_;  // the meter's segment, once its end is known
  std::optional<LogIndex> next_;   // the entry to read; empty if it has to be looked up
  uint64_t sampled_bytes_ = 0;     // of the meter's segment
  bool forgotten_ = true;

  // The call in progress.
  Offset wanted_;
  uint64_t read_bytes_ = 0;
  Callback<Result<Segment>> done_;
};

}  // namespace chronik::partition
