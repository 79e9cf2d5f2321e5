// SPDX-License-Identifier: Apache-2.0
// Work that grows with the cluster, cut into slices between which a shard serves its sockets, timers and other tasks.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include "kernel/base/activity.h"
#include "kernel/base/clock.h"

namespace chronik {

// A count and not a time, so that simulations repeat. An item takes a few microseconds.
inline constexpr size_t kSliceItems = 1000;

// Visits the items of several lists, such as the partitions of topics. The shard's state may change between any two
// calls, so a scan keeps no pointer or iterator into it.
class Scan {
 public:
  // `list_cost` is the work of Open, in items.
  explicit Scan(size_t lists, size_t list_cost = 1) : lists_(lists), list_cost_(list_cost) {}
  virtual ~Scan() = default;
  Scan(const Scan&) = delete;
  Scan& operator=(const Scan&) = delete;

  // Returns whether the scan has finished.
  virtual bool RunSlice() {
    for (size_t cost = 0; next_item_ < items_ || opened_ < lists_;) {
      if (cost >= kSliceItems) {
        ++CurrentActivity().slices;
        return false;
      }
      if (next_item_ < items_) {
        Visit(opened_ - 1, next_item_++);
        ++cost;
      } else {
        items_ = Open(opened_++);
        next_item_ = 0;
        cost += list_cost_;
      }
    }
    Finish();
    return true;
  }

 private:
  // Returns the number of the list's items.
  virtual size_t Open(size_t list) = 0;
  virtual void Visit(size_t /*list*/, size_t /*item*/) {}
  virtual void Finish() = 0;

  const size_t lists_;
  const size_t list_cost_;
  size_t opened_ = 0;
  size_t items_ = 0;
  size_t next_item_ = 0;
};

// The first slice runs inside this call, so a small scan costs no task.
inline void RunScan(Executor& executor, std::unique_ptr<Scan> scan) {
  if (scan->RunSlice()) return;
  executor.Post([&executor, scan = std::move(scan)]() mutable { RunScan(executor, std::move(scan)); });
}

// Calls `visit(i)` for each i from `first` to below `count`, likewise.
inline void ForEachInSlices(Executor& executor, size_t count, UniqueFunction<void(size_t)> visit, size_t first = 0) {
  const size_t end = first + kSliceItems;
  for (size_t i = first; i < end && i < count; ++i) visit(i);
  if (end >= count) return;
  ++CurrentActivity().slices;
  executor.Post([&executor, count, end, visit = std::move(visit)]() mutable {
    ForEachInSlices(executor, count, std::move(visit), end);
  });
}

}  // namespace chronik
