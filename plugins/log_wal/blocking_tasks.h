// SPDX-License-Identifier: Apache-2.0
// The store's tasks on the host's blocking threads. They use the store, so its stop waits for them. Thread-safe.
#pragma once

#include <cstddef>
#include <functional>
#include <mutex>
#include <utility>

#include "plugins/log_wal/host_view.h"
#include "plugins/log_wal/threads.h"

namespace chronik_log_wal {

class BlockingTasks {
 public:
  // False: the host did not take it.
  bool Post(const HostView& host, std::function<void()> work) {
    {
      const std::scoped_lock lock(mutex_);
      ++pending_;
    }
    const bool taken = host.PostBlocking([this, run = std::move(work)]() mutable {
      run();
      run = nullptr;  // what it holds is released while the store still exists
      OnEnded();
    });
    if (!taken) OnEnded();
    return taken;
  }

  void AwaitAll() {
    std::unique_lock lock(mutex_);
    ended_.wait(lock, [this] { return pending_ == 0; });
  }

 private:
  void OnEnded() {
    const std::scoped_lock lock(mutex_);
    --pending_;
    ended_.notify_all();
  }

  Mutex mutex_;
  Condition ended_;
  size_t pending_ = 0;
};

}  // namespace chronik_log_wal
