// SPDX-License-Identifier: Apache-2.0
// Which journal records hold the entries of a group that are in no segment. Recovery keeps this instead of the entries,
// which may not fit in memory. Records are numbered in the order of their replay.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

namespace chronik_log_wal {

class JournaledTail {
 public:
  // The record has appended [first, last], and has dropped what was there from `first` on.
  void OnAppend(uint64_t record, uint64_t first, uint64_t last) {
    if (std::exchange(last_, last) + 1 == first && !runs_.empty()) return;
    runs_.erase(runs_.lower_bound(first), runs_.end());
    runs_[first] = record;
  }

  // UINT64_MAX if there was no append.
  uint64_t first_index() const { return runs_.empty() ? UINT64_MAX : runs_.begin()->first; }

  // Whether the entry that this record has appended is still in the log, unless a prefix with it was dropped.
  bool Keeps(uint64_t record, uint64_t index) const {
    return index >= first_index() && record >= std::prev(runs_.upper_bound(index))->second;
  }

 private:
  std::map<uint64_t, uint64_t> runs_;  // of consecutive appends: the first record by the first index
  uint64_t last_ = 0;
};

}  // namespace chronik_log_wal
