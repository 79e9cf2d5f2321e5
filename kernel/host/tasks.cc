// SPDX-License-Identifier: Apache-2.0
#include "kernel/host/tasks.h"

#include <pthread.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include "kernel/base/log.h"

namespace chronik::host {
namespace {

// Keeps now + delay from overflowing.
constexpr Duration kDelayMax = std::chrono::hours(24 * 365);

// An empty thread where the system gives none.
template <class Fn>
std::thread StartThread(Fn fn) {
  try {
    return std::thread(std::move(fn));
  } catch (const std::system_error& e) {
    CHRONIK_LOG(kWarn) << "cannot start a thread for plugin tasks: " << e.what();
    return {};
  }
}

}  // namespace

TaskPool::~TaskPool() {
  std::map<uint64_t, Timer> dropped;  // destroyed outside the lock
  {
    const std::scoped_lock lock(mutex_);
    stopping_ = true;
    dropped.swap(timers_);
    due_.clear();
  }
  timer_wake_.notify_all();
  // Both before either is waited for: a task may post to the other queue until that refuses.
  Close(*short_);
  Close(*blocking_);
  Finish(*short_);
  Finish(*blocking_);
  if (timer_thread_.joinable()) timer_thread_.join();
}

// From here on no task and no thread is added.
void TaskPool::Close(Queue& queue) {
  {
    const std::scoped_lock lock(queue.mutex);
    queue.closed = true;
  }
  queue.wake.notify_all();
}

void TaskPool::Finish(Queue& queue) const {
  std::unique_lock lock(queue.mutex);
  while (queue.running > 0 && queue.progress.wait_for(lock, patience_) == std::cv_status::no_timeout) {
  }
  const size_t hanging = queue.running;
  const std::deque<Task> dropped = std::exchange(queue.tasks, {});
  lock.unlock();
  if (hanging > 0) {
    CHRONIK_LOG(kWarn) << hanging << " tasks of plugins hang and are left behind; " << dropped.size()
                       << " that waited for them are dropped";
  }
  for (std::thread& thread : queue.threads) hanging > 0 ? thread.detach() : thread.join();
}

bool TaskPool::Add(const QueuePtr& queue, Task task, size_t threads_max) {
  {
    const std::scoped_lock lock(queue->mutex);
    if (queue->closed || queue->tasks.size() >= kQueuedMax) return false;
    if (queue->idle <= queue->tasks.size() && queue->threads.size() < threads_max) {
      std::thread thread = StartThread([queue] { Work(*queue); });
      if (thread.joinable()) {
        queue->threads.push_back(std::move(thread));
        ++queue->running;
      }
      if (queue->threads.empty()) return false;
    }
    queue->tasks.push_back(std::move(task));
  }
  queue->wake.notify_one();
  return true;
}

void TaskPool::Work(Queue& queue) {
  ::pthread_setname_np(::pthread_self(), "plugin-task");
  std::unique_lock lock(queue.mutex);
  for (;;) {
    ++queue.idle;
    queue.wake.wait(lock, [&] { return queue.closed || !queue.tasks.empty(); });
    --queue.idle;
    if (queue.tasks.empty()) break;
    Task task = std::move(queue.tasks.front());
    queue.tasks.pop_front();
    lock.unlock();
    task();
    task = nullptr;
    lock.lock();
    if (queue.closed) queue.progress.notify_all();
  }
  --queue.running;
  queue.progress.notify_all();
}

uint64_t TaskPool::Schedule(Duration delay, Duration period, UniqueFunction<void()> fn) {
  uint64_t id = 0;
  const auto due = std::chrono::steady_clock::now() + std::clamp(delay, Duration::zero(), kDelayMax);
  {
    const std::scoped_lock lock(mutex_);
    if (stopping_ || timers_.size() >= kQueuedMax) return 0;
    if (!timer_thread_.joinable()) timer_thread_ = StartThread([this] { RunTimers(); });
    if (!timer_thread_.joinable()) return 0;
    id = next_timer_++;
    timers_.emplace(id, Timer{due, std::min(period, kDelayMax), std::move(fn)});
    due_.emplace(due, id);
  }
  timer_wake_.notify_one();
  return id;
}

void TaskPool::Cancel(uint64_t id) {
  if (id == 0) return;  // no timer has it, and while none runs it would be waited for as the one that does
  Timer cancelled;      // destroyed outside the lock
  std::unique_lock lock(mutex_);
  if (const auto found = timers_.find(id); found != timers_.end()) {
    due_.erase({found->second.due, id});
    cancelled = std::move(found->second);
    timers_.erase(found);
  }
  if (std::this_thread::get_id() != timer_thread_.get_id()) {
    timer_ran_.wait(lock, [&] { return running_timer_ != id; });
  }
  lock.unlock();
}

void TaskPool::RunTimers() {
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    if (due_.empty()) {
      timer_wake_.wait(lock);
      continue;
    }
    const auto [due, id] = *due_.begin();
    if (due > std::chrono::steady_clock::now()) {
      timer_wake_.wait_until(lock, due);
      continue;
    }
    due_.erase(due_.begin());
    RunTimer(lock, id);
  }
}

void TaskPool::RunTimer(std::unique_lock<std::mutex>& lock, uint64_t id) {
  // The function is moved out while it runs, and the entry stays in timers_ if it is periodic: Cancel removes either.
  const auto entry = timers_.find(id);
  UniqueFunction<void()> fn = std::move(entry->second.fn);
  if (entry->second.period <= Duration::zero()) timers_.erase(entry);
  running_timer_ = id;
  lock.unlock();
  fn();
  lock.lock();
  if (const auto kept = timers_.find(id); kept != timers_.end()) {
    Timer& timer = kept->second;
    const auto now = std::chrono::steady_clock::now();
    timer.due = std::max(timer.due + timer.period, now);
    timer.fn = std::move(fn);
    due_.emplace(timer.due, id);
  }
  // What the function owns goes before Cancel returns.
  lock.unlock();
  fn = nullptr;
  lock.lock();
  running_timer_ = 0;
  timer_ran_.notify_all();
}

}  // namespace chronik::host
