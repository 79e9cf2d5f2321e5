// SPDX-License-Identifier: Apache-2.0
// Goal: the count of internal bytes is never too low, and not much too high. Method: a log of known entries.
#include <gtest/gtest.h>

#include "kernel/partition/internal_bytes.h"

namespace chronik::partition {
namespace {

// Each entry has 10 bytes, and those with an even index are internal.
InternalBytes CountOf(uint64_t first, uint64_t last) {
  InternalBytes count;
  for (uint64_t index = first; index <= last; ++index)
    count.Add({LogIndex(index), Term(1), Offset(0), 0, 10,
               index % 2 == 0 ? raft::EntryKind::kShare : raft::EntryKind::kData});
  return count;
}

TEST(InternalBytes, TheErrorIsASmallPartOfTheWhole) {
  InternalBytes count = CountOf(1, 10'000);
  for (uint64_t first = 1; first < 10'000; first += 2) {
    count.DropBefore(LogIndex(first));
    const uint64_t exact = (10'001 - first) * 5;
    ASSERT_GE(count.From(LogIndex(first)), exact);
    ASSERT_LE(count.From(LogIndex(first)), exact + 50'000 / 64);
  }
}

TEST(InternalBytes, OnlyAnAdjacentCountIsPrepended) {
  InternalBytes count = CountOf(11, 20);
  count.Prepend(CountOf(1, 8));
  EXPECT_EQ(count.begin(), LogIndex(11));
  count.Prepend(CountOf(1, 10));
  EXPECT_EQ(count.From(count.begin()), 100U);
}

}  // namespace
}  // namespace chronik::partition
