// SPDX-License-Identifier: Apache-2.0
#include "kernel/base/block_pool.h"

#include <gtest/gtest.h>

namespace chronik {
namespace {

constexpr size_t kLarge = 1 << 20;

// A reused block is recognized by its size, which is more than was asked for.
size_t BytesOfBlockFor(BlockPool& pool, size_t bytes) {
  const BlockPool::Block block = pool.Take(bytes);
  pool.Return(block);
  return block.bytes;
}

TEST(BlockPool, ReusesALargeBlockThatWastesAtMostAnEighth) {
  BlockPool pool(8 * kLarge);
  EXPECT_EQ(BytesOfBlockFor(pool, kLarge), kLarge);
  EXPECT_EQ(BytesOfBlockFor(pool, kLarge - 1000), kLarge);
  EXPECT_EQ(BytesOfBlockFor(pool, kLarge + 1), kLarge + 1);
  EXPECT_EQ(BytesOfBlockFor(pool, kLarge / 2), kLarge / 2);
  EXPECT_EQ(BytesOfBlockFor(pool, 1000), 1000U);
  EXPECT_EQ(BytesOfBlockFor(pool, 999), 999U);
}

TEST(BlockPool, DropsTheOldestBlocksToStayWithinItsLimit) {
  BlockPool pool(5 * kLarge);
  for (const size_t megabytes : {1, 2, 3, 6}) BytesOfBlockFor(pool, megabytes * kLarge);
  EXPECT_EQ(BytesOfBlockFor(pool, 2 * kLarge - 1), 2 * kLarge);
  EXPECT_EQ(BytesOfBlockFor(pool, 6 * kLarge - 1), 6 * kLarge - 1);
  EXPECT_EQ(BytesOfBlockFor(pool, kLarge - 1), kLarge - 1);
}

}  // namespace
}  // namespace chronik
