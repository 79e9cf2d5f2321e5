// SPDX-License-Identifier: Apache-2.0
// A timer that is cancelled when its owner is destroyed, so that its task may refer to the owner.
#pragma once

#include <utility>

#include "kernel/base/clock.h"

namespace chronik {

// Use it on the executor's thread. Destroy it there, or after that thread has ended.
class Timer {
 public:
  explicit Timer(Executor& executor) : executor_(executor) {}
  ~Timer() { Cancel(); }
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;

  // Replaces the pending task, if any. The task may restart or destroy the timer.
  void Start(Duration delay, Task task) {
    Cancel();
    id_ = executor_.Schedule(delay, [this, task = std::move(task)]() mutable {
      id_ = 0;
      task();
    });
  }

  void Cancel() {
    if (id_ != 0) executor_.Cancel(std::exchange(id_, 0));
  }

  bool pending() const { return id_ != 0; }

 private:
  Executor& executor_;
  Executor::TimerId id_ = 0;
};

}  // namespace chronik
