// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/sync_threads.h"

#include <system_error>
#include <utility>

namespace chronik_log_wal {

SyncThreads::Ticket SyncThreads::Start(std::function<int()> sync) {
  auto job = std::make_shared<Job>();
  job->sync = std::move(sync);
  std::unique_lock lock(mutex_);
  if (busy_ + queue_.size() >= threads_.size() && threads_.size() < threads_max_) AddThread();
  if (threads_.empty()) {
    Run(*job, lock);
  } else {
    queue_.push_back(job);
    wake_.notify_one();
  }
  return job;
}

int SyncThreads::Await(const Ticket& ticket) {
  std::unique_lock lock(mutex_);
  if (std::erase(queue_, ticket) > 0) Run(*ticket, lock);
  while (!ticket->error) ticket->ended.wait(lock);
  return *ticket->error;
}

bool SyncThreads::HasEnded(const Ticket& ticket) {
  const std::scoped_lock lock(mutex_);
  return ticket->error.has_value();
}

void SyncThreads::Stop() {
  {
    const std::scoped_lock lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_all();
  for (Thread& thread : threads_) thread.join();
  threads_.clear();
}

void SyncThreads::AddThread() {
  try {
    threads_.emplace_back([this] { Work(); });
  } catch (const std::system_error&) {
    return;  // fewer threads do the same work
  }
}

void SyncThreads::Work() {
  NameThisThread("wal-sync");
  std::unique_lock lock(mutex_);
  for (;;) {
    wake_.wait(lock, [this] { return stopping_ || !queue_.empty(); });
    if (queue_.empty()) return;
    const Ticket job = std::move(queue_.front());
    queue_.pop_front();
    ++busy_;
    Run(*job, lock);
    --busy_;
  }
}

void SyncThreads::Run(Job& job, std::unique_lock<Mutex>& lock) {
  lock.unlock();
  const int error = std::exchange(job.sync, nullptr)();
  lock.lock();
  job.error = error;
  job.ended.notify_all();
}

}  // namespace chronik_log_wal
