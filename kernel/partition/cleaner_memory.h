// SPDX-License-Identifier: Apache-2.0
// The memory for keys that the cleaners of all shards share. A pass with few keys uses its shard's own part. Larger
// ones borrow from the rest, in the order in which they asked, so the number of shards does not limit a pass.
#pragma once

#include <algorithm>
#include <cstdint>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "kernel/base/ids.h"

namespace chronik::partition {

// Thread-safe.
class CleanerMemory {
 public:
  CleanerMemory(uint64_t bytes, size_t shards)
      : own_bytes_(bytes / 8 / shards), shared_bytes_(bytes - bytes / 8), free_bytes_(shared_bytes_), loans_(shards) {}

  // Returns `wanted`, or all that a pass can get. With nullopt the shard has a place in the queue, and has to call
  // Borrow or Release again soon.
  std::optional<uint64_t> Borrow(ShardId shard, uint64_t wanted) {
    const std::scoped_lock lock(mutex_);
    const uint64_t loan = std::min(wanted - std::min(wanted, own_bytes_), shared_bytes_);
    if (std::ranges::count(queue_, shard) == 0) queue_.push_back(shard);
    if (loan > 0 && (queue_.front() != shard || loan > free_bytes_)) return std::nullopt;
    std::erase(queue_, shard);
    free_bytes_ -= loan;
    loans_[shard.value] += loan;
    return std::min(wanted, own_bytes_ + loan);
  }

  // Ends the shard's loan, or its wait for one.
  void Release(ShardId shard) {
    const std::scoped_lock lock(mutex_);
    std::erase(queue_, shard);
    free_bytes_ += std::exchange(loans_[shard.value], 0);
  }

 private:
  const uint64_t own_bytes_;
  const uint64_t shared_bytes_;
  std::mutex mutex_;
  uint64_t free_bytes_;
  std::vector<uint64_t> loans_;
  std::vector<ShardId> queue_;
};

}  // namespace chronik::partition
