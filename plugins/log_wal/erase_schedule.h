// SPDX-License-Identifier: Apache-2.0
// The flusher's deadlines for removing deleted data from files. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace chronik_log_wal {

class EraseSchedule {
 public:
  enum class Kind : uint8_t { kSegments, kJournal, kTrash };
  struct Task {
    Kind kind;
    uint64_t group = 0;  // of kSegments
    friend auto operator<=>(const Task&, const Task&) = default;
  };

  // A task keeps its earliest deadline. Returns whether next_ns has changed.
  bool Add(Task task, uint64_t due_ns) {
    const bool is_next = due_ns < next_ns();
    uint64_t& known = deadlines_.try_emplace(task, UINT64_MAX).first->second;
    if (known <= due_ns) return false;
    queue_.erase({std::exchange(known, due_ns), task});
    queue_.emplace(due_ns, task);
    return is_next;
  }

  uint64_t next_ns() const { return queue_.empty() ? UINT64_MAX : queue_.begin()->first; }

  std::optional<Task> TakeDue(uint64_t now_ns) {
    if (next_ns() > now_ns) return std::nullopt;
    const Task task = queue_.extract(queue_.begin()).value().second;
    deadlines_.erase(task);
    return task;
  }

 private:
  std::map<Task, uint64_t> deadlines_;
  std::set<std::pair<uint64_t, Task>> queue_;
};

}  // namespace chronik_log_wal
