// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/staging_pool.h"

#include <sys/mman.h>

namespace chronik_log_wal {
namespace {

// Not from the heap: memory that was used before has its small pages already.
uint8_t* MapHugePage() {
  constexpr size_t kBytes = StagingPool::kBlockBytes;
  void* const mapped = ::mmap(nullptr, 2 * kBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (mapped == MAP_FAILED) return nullptr;
  const size_t before = -reinterpret_cast<uintptr_t>(mapped) % kBytes;
  uint8_t* const block = static_cast<uint8_t*>(mapped) + before;
  if (before > 0) ::munmap(mapped, before);
  ::munmap(block + kBytes, kBytes - before);
  (void)::madvise(block, kBytes, MADV_HUGEPAGE);  // small pages do, too
  return block;
}

}  // namespace

StagingPool::~StagingPool() {
  for (uint8_t* block : free_) ::munmap(block, kBlockBytes);
}

StagingPool::Block StagingPool::Take() {
  const std::scoped_lock lock(mutex_);
  if (free_.empty()) return {MapHugePage(), {this}};
  Block block(free_.back(), {this});  // the warmest
  free_.pop_back();
  return block;
}

void StagingPool::GiveBack::operator()(uint8_t* block) const {
  const std::scoped_lock lock(pool->mutex_);
  pool->free_.push_back(block);
}

}  // namespace chronik_log_wal
