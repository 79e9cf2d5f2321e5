// SPDX-License-Identifier: Apache-2.0
// Bounds the memory that the fetches of one shard's connections take for reads from the log store. Fetches beyond it
// wait in arrival order. Shard thread only.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <utility>

#include "kernel/base/function.h"

namespace chronik::partition {

class ReadQuota {
 public:
  // A read returns a whole batch whatever its limit, and this is the usual largest one.
  static constexpr uint64_t kReadBytesMin = 1 << 20;
  // Readers release their bytes after this time, so that a disk that hangs does not keep them from the other disks.
  static constexpr std::chrono::seconds kHeldMax{5};

  explicit ReadQuota(uint64_t limit_bytes) : limit_bytes_(limit_bytes) {}

  // Runs `granted` once the bytes are reserved, possibly inside this call. A single request is granted at any size.
  void Acquire(uint64_t bytes, Task granted) {
    waiting_.emplace_back(bytes, std::move(granted));
    Grant();
  }
  void Release(uint64_t bytes) {
    reserved_bytes_ -= bytes;
    Grant();
  }

 private:
  void Grant() {
    if (std::exchange(granting_, true)) return;  // a granted task released at once; the outer loop goes on
    while (!waiting_.empty() && (reserved_bytes_ == 0 || reserved_bytes_ + waiting_.front().first <= limit_bytes_)) {
      reserved_bytes_ += waiting_.front().first;
      Task granted = std::move(waiting_.front().second);
      waiting_.pop_front();
      granted();
    }
    granting_ = false;
  }

  const uint64_t limit_bytes_;
  uint64_t reserved_bytes_ = 0;
  bool granting_ = false;
  std::deque<std::pair<uint64_t, Task>> waiting_;
};

}  // namespace chronik::partition
