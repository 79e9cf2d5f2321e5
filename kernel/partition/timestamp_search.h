// SPDX-License-Identifier: Apache-2.0
// One ListOffsets query for the first record at or after a time, or for the one with the largest timestamp. The local
// log is searched first. If it is truncated meanwhile, the search of the archive then covers what it has lost.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "kernel/partition/partition_reader.h"

namespace chronik::partition {

// Its reads keep it alive, and end before the partition has closed.
class TimestampSearch final : public std::enable_shared_from_this<TimestampSearch> {
 public:
  using Outcome = model::ListOffsetOutcome;

  TimestampSearch(const PartitionContext& context, const PartitionReader& reader, PartitionArchive& archive,
                  const model::ListOffsetItem& item, Callback<Outcome> done)
      : context_(context), reader_(reader), archive_(archive), item_(item), done_(std::move(done)) {}

  void Start();

 private:
  bool wants_largest() const { return item_.timestamp == model::kMaxTimestamp; }
  bool found_first() const { return !wants_largest() && best_.offset != Offset(-1); }
  Status LookInto(std::span<const log::Entry> entries);
  Outcome TakeVisible();
  void OnIndexed(const Result<std::optional<log::Entry>>& entry);
  void ScanLog(LogIndex next, Instant until);
  void OnLogSearched(const Status& status);
  void ScanArchive(Offset from, int64_t timestamp);

  const PartitionContext& context_;
  const PartitionReader& reader_;
  PartitionArchive& archive_;
  const model::ListOffsetItem item_;
  Callback<Outcome> done_;
  Outcome best_;   // so far, in the tier that is being searched
  Outcome local_;  // the local log's result
};

}  // namespace chronik::partition
