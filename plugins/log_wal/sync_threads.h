// SPDX-License-Identifier: Apache-2.0
// Runs syncs on threads of their own, so that they overlap with each other and with the work of the lane that asked for
// them. A disk takes about as long for many syncs at once as for one. Thread-safe.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "plugins/log_wal/threads.h"

namespace chronik_log_wal {

class SyncThreads {
  struct Job;

 public:
  using Ticket = std::shared_ptr<Job>;

  // A thread is started only when all others are busy.
  explicit SyncThreads(size_t threads_max) : threads_max_(threads_max) {}
  ~SyncThreads() { Stop(); }
  SyncThreads(const SyncThreads&) = delete;
  SyncThreads& operator=(const SyncThreads&) = delete;

  // `sync` returns an errno. It runs inside the call if the process can have no thread for it.
  Ticket Start(std::function<int()> sync);
  // Returns that errno. Runs the sync itself if no thread has begun it.
  int Await(const Ticket& ticket);
  bool HasEnded(const Ticket& ticket);
  // Finishes what was started. Start must not be called afterwards.
  void Stop();

 private:
  struct Job {
    std::function<int()> sync;  // null once it has begun
    std::optional<int> error;
    Condition ended;
  };

  void AddThread();
  void Work();
  void Run(Job& job, std::unique_lock<Mutex>& lock);

  const size_t threads_max_;
  Mutex mutex_;
  Condition wake_;
  std::deque<Ticket> queue_;
  std::vector<Thread> threads_;
  size_t busy_ = 0;  // of the threads
  bool stopping_ = false;
};

}  // namespace chronik_log_wal
