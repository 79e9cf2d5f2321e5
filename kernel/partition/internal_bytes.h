// SPDX-License-Identifier: Apache-2.0
// Counts the bytes of a log's entries that are not record batches, which retention.bytes leaves out. Pure.
//
// Many entries share a bucket, and count as if they were at its end. Retention therefore errs towards keeping records.
#pragma once

#include <cstdint>
#include <vector>

#include "kernel/raft/types.h"

namespace chronik::partition {

class InternalBytes {
 public:
  // Takes every entry in order. One that does not follow the last restarts the count.
  void Add(const raft::EntryMeta& entry);
  // Has no effect unless `earlier` ends where this count begins.
  void Prepend(const InternalBytes& earlier);
  void DropBefore(LogIndex first);

  // An upper bound for the counted entries from `first` on.
  uint64_t From(LogIndex first) const;
  // The first counted entry; 0 if there is none.
  LogIndex begin() const { return begin_; }

 private:
  struct Bucket {
    LogIndex last;
    uint64_t bytes = 0;
  };

  void MergeBuckets();

  std::vector<Bucket> buckets_;
  LogIndex begin_;
  LogIndex end_;
};

}  // namespace chronik::partition
