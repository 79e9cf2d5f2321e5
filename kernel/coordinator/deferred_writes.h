// SPDX-License-Identifier: Apache-2.0
// What a coordinator writes to its partition of its own accord. While the replica refuses records (a full disk) that
// would only fail, and the coordinator with it, so it waits until they are taken again.
//
// Shard thread only.
#pragma once

#include <deque>
#include <utility>

#include "kernel/base/clock.h"
#include "kernel/base/function.h"
#include "kernel/coordinator/partition_log.h"

namespace chronik::coordinator {

class DeferredWrites {
 public:
  // `partition` outlives the last Clear.
  DeferredWrites(Executor& executor, PartitionLog partition) : executor_(executor), partition_(partition) {}

  // Runs `write` now, or once records are taken.
  void Run(Task write) {
    if (!partition_.writes_refused()) return write();
    writes_.push_back(std::move(write));
    LookLater();
  }
  // The coordinator is gone.
  void Clear() {
    writes_.clear();
    if (timer_ != 0) executor_.Cancel(std::exchange(timer_, 0));
  }

 private:
  static constexpr std::chrono::seconds kLookAfter{1};

  void LookLater() {
    if (timer_ != 0 || writes_.empty()) return;
    timer_ = executor_.Schedule(kLookAfter, [this] {
      timer_ = 0;
      while (!writes_.empty() && !partition_.writes_refused()) {
        Task write = std::move(writes_.front());
        writes_.pop_front();
        write();
      }
      LookLater();
    });
  }

  Executor& executor_;
  PartitionLog partition_;
  std::deque<Task> writes_;
  Executor::TimerId timer_ = 0;
};

}  // namespace chronik::coordinator
