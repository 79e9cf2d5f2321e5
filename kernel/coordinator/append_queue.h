// SPDX-License-Identifier: Apache-2.0
// What a coordinator appends to its partition: in order, and no more at once than Raft takes (raft::Options). While
// some of it waits, requests do, too: whoever is served finds in the log all that was decided before.
//
// Shard thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <utility>

#include "kernel/base/function.h"

namespace chronik::coordinator {

class AppendQueue {
 public:
  bool empty() const { return appends_.empty(); }
  // Runs `append` now, or once there is room. `sequence` grows.
  void Append(uint64_t sequence, size_t bytes, Task append) {
    appends_.push_back({sequence, bytes, std::move(append)});
    Send();
  }
  // Runs `request` once nothing waits to be appended.
  void Wait(Task request) { requests_.push_back(std::move(request)); }

  // All appends up to this one are.
  void OnCommitted(uint64_t sequence) {
    while (!sent_.empty() && sent_.front().first <= sequence) {
      sent_bytes_ -= sent_.front().second;
      sent_.pop_front();
    }
    Send();
    while (empty() && !requests_.empty()) {
      Task request = std::move(requests_.front());
      requests_.pop_front();
      request();
    }
  }
  // The coordinator is gone: what waits is not appended, and requests go on to hear of it.
  void Clear() {
    appends_.clear();
    sent_.clear();
    sent_bytes_ = 0;
    for (Task& request : std::exchange(requests_, {})) request();
  }

 private:
  // Half of Raft's bounds, and less: others append here, too. One that is larger goes alone.
  static constexpr size_t kBytesMax = 8 << 20;
  static constexpr size_t kCountMax = 1 << 14;

  struct Waiting {
    uint64_t sequence;
    size_t bytes;
    Task append;
  };

  void Send() {
    while (!empty() &&
           (sent_.empty() || (sent_bytes_ + appends_.front().bytes <= kBytesMax && sent_.size() < kCountMax))) {
      Waiting next = std::move(appends_.front());
      appends_.pop_front();
      sent_.emplace_back(next.sequence, next.bytes);
      sent_bytes_ += next.bytes;
      next.append();
    }
  }

  std::deque<Waiting> appends_;
  std::deque<std::pair<uint64_t, size_t>> sent_;  // sequence and bytes of those that are not committed yet
  size_t sent_bytes_ = 0;
  std::deque<Task> requests_;
};

}  // namespace chronik::coordinator
