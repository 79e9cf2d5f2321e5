// SPDX-License-Identifier: Apache-2.0
// Positions and timestamps in a log, which save retention from reading all that it deletes, and the start of each log
// at each check. Pure. Compaction changes sizes and timestamps, so a compacted log has no hints.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "kernel/base/ids.h"

namespace chronik::partition {

class RetentionHints {
 public:
  struct Suffix {
    LogIndex index;
    Offset offset;
    uint64_t bytes = 0;
  };

  // `retained` is retention.bytes. A gap between two indexes discards what was known before it.
  void OnApplied(LogIndex index, Offset offset, uint64_t bytes, bool is_batch, uint64_t retained) {
    if (index != next_index_) marks_.clear();
    if (marks_.empty() || batch_bytes_ - marks_.back().batch_bytes >= std::max(kSpacingMin, retained / kMarksMax))
      marks_.push_back({index, offset, position_, batch_bytes_});
    next_index_ = index + 1;
    position_ += bytes;
    if (is_batch) batch_bytes_ += bytes;
    while (marks_.size() > 1 && batch_bytes_ - marks_[1].batch_bytes >= retained) marks_.erase(marks_.begin());
  }
  // A suffix of the applied entries that has at least `retained` bytes of record batches, and not many more.
  std::optional<Suffix> SuffixOf(uint64_t retained) const {
    if (marks_.empty() || batch_bytes_ - marks_.front().batch_bytes < retained) return std::nullopt;
    return Suffix{marks_.front().index, marks_.front().offset, position_ - marks_.front().position};
  }

  void NoteBatch(Offset begin, Offset end, int64_t max_timestamp) { batch_ = {begin, end, max_timestamp}; }
  // Whether the batch that has `offset` is known to have a timestamp of `oldest` or later.
  bool IsYoung(Offset offset, int64_t oldest) const {
    return batch_.begin <= offset && offset < batch_.end && batch_.max_timestamp >= oldest;
  }

 private:
  static constexpr uint64_t kSpacingMin = 1 << 20;
  static constexpr uint64_t kMarksMax = 256;

  struct Mark {
    LogIndex index;
    Offset offset;
    uint64_t position = 0;
    uint64_t batch_bytes = 0;
  };
  struct Batch {
    Offset begin{0};
    Offset end{0};
    int64_t max_timestamp = -1;
  };

  std::vector<Mark> marks_;
  LogIndex next_index_{0};
  uint64_t position_ = 0;     // bytes applied so far
  uint64_t batch_bytes_ = 0;  // of those, in record batches
  Batch batch_;
};

}  // namespace chronik::partition
