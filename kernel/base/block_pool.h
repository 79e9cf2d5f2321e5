// SPDX-License-Identifier: Apache-2.0
// Keeps a few large blocks of malloc for reuse by any thread.
//
// A request is allocated on its connection's shard, and stays in the cache of its partition's shard. malloc returns a
// freed block to the arena of the allocating thread, so each shard's arena would grow to the size of the whole cache.
#pragma once

#include <cstddef>
#include <mutex>
#include <vector>

namespace chronik {

// Thread-safe.
class BlockPool {
 public:
  static constexpr size_t kBlockBytesMin = 256 << 10;

  struct Block {
    void* memory = nullptr;
    size_t bytes = 0;
  };

  explicit BlockPool(size_t bytes_max);
  ~BlockPool();
  BlockPool(const BlockPool&) = delete;
  BlockPool& operator=(const BlockPool&) = delete;

  // At least `bytes`, and at most an eighth more. `memory` is null if there is none.
  Block Take(size_t bytes);
  // Frees the blocks that have waited longest, if the pool is full.
  void Return(Block block) noexcept;

 private:
  const size_t bytes_max_;
  std::mutex mutex_;
  std::vector<Block> kept_;  // oldest first
  size_t bytes_ = 0;
};

}  // namespace chronik
