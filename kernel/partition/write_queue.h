// SPDX-License-Identifier: Apache-2.0
// Back-pressure for one partition. It counts the record batches that are appended but not committed, and queues
// further writes in arrival order while there are too many. A queued write keeps its request unanswered, which stops
// the client's connection from being read.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "kernel/base/function.h"
#include "kernel/base/ring.h"

namespace chronik::partition {

class WriteQueue {
 public:
  struct Limits {
    uint64_t bytes = 16 << 20;
    uint64_t batches = 1 << 15;
  };
  // `open` is false if the partition closes before the write's turn.
  using Write = UniqueFunction<void(bool open)>;

  explicit WriteQueue(Limits limits) : limits_(limits) {}

  void OnAppended(size_t bytes) {
    uncommitted_bytes_ += bytes;
    ++uncommitted_batches_;
  }
  // Also called for batches that were never counted: on a follower, and during replay.
  void OnCommitted(size_t bytes) {
    uncommitted_bytes_ -= std::min<uint64_t>(uncommitted_bytes_, bytes);
    if (uncommitted_batches_ > 0) --uncommitted_batches_;
  }
  void OnUncommittedLost() { uncommitted_bytes_ = uncommitted_batches_ = 0; }

  bool empty() const { return waiting_.empty(); }
  bool MustWait(size_t bytes, bool memory_is_short) const { return !empty() || !HasRoom(bytes, memory_is_short); }
  void Push(size_t bytes, Write write) { waiting_.push_back({bytes, std::move(write)}); }

  // Returns the oldest write if there is room for it, else null.
  Write PopIfRoom(bool memory_is_short) {
    return !empty() && HasRoom(waiting_.front().bytes, memory_is_short) ? Pop() : Write();
  }
  void Close() {
    while (!empty()) Pop()(false);
  }

 private:
  struct Waiting {
    size_t bytes;
    Write write;
  };

  // One batch is always admitted. So a write only ever waits for a commit of its own partition, and no batch is too
  // large to pass.
  bool HasRoom(size_t bytes, bool memory_is_short) const {
    if (uncommitted_batches_ == 0) return true;
    return !memory_is_short && uncommitted_batches_ < limits_.batches && uncommitted_bytes_ + bytes <= limits_.bytes;
  }
  Write Pop() {
    Write write = std::move(waiting_.front().write);
    waiting_.pop_front();
    waiting_.ReleaseIfEmpty();
    return write;
  }

  const Limits limits_;
  uint64_t uncommitted_bytes_ = 0;
  uint64_t uncommitted_batches_ = 0;
  Ring<Waiting> waiting_;
};

}  // namespace chronik::partition
