// SPDX-License-Identifier: Apache-2.0
#include "kernel/base/block_pool.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>

namespace chronik {

// Return must not allocate.
BlockPool::BlockPool(size_t bytes_max) : bytes_max_(bytes_max) { kept_.reserve(bytes_max / kBlockBytesMin); }

BlockPool::~BlockPool() {
  for (const Block& block : kept_) std::free(block.memory);
}

// The newest block that fits is the most likely to be in the CPU's cache.
BlockPool::Block BlockPool::Take(size_t bytes) {
  if (bytes >= kBlockBytesMin) {
    const std::scoped_lock lock(mutex_);
    const auto fits = [bytes](const Block& block) { return block.bytes >= bytes && block.bytes - bytes <= bytes / 8; };
    if (const auto found = std::find_if(kept_.rbegin(), kept_.rend(), fits); found != kept_.rend()) {
      const Block block = *found;
      kept_.erase(std::next(found).base());
      bytes_ -= block.bytes;
      return block;
    }
  }
  return {std::malloc(bytes), bytes};
}

void BlockPool::Return(Block block) noexcept {
  if (block.bytes < kBlockBytesMin || block.bytes > bytes_max_) return std::free(block.memory);
  const std::scoped_lock lock(mutex_);
  for (bytes_ += block.bytes; bytes_ > bytes_max_; kept_.erase(kept_.begin())) {
    bytes_ -= kept_.front().bytes;
    std::free(kept_.front().memory);
  }
  kept_.push_back(block);
}

}  // namespace chronik
