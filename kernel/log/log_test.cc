// SPDX-License-Identifier: Apache-2.0
// Goal: the tail cache serves what it holds, never what was replaced, and gives up the oldest unpinned entries first.
// Method: plain entries, a budget of a few of them.
#include <gtest/gtest.h>

#include <ctime>
#include <optional>

#include "kernel/base/test_heap.h"
#include "kernel/log/tail_cache.h"

namespace chronik::log {
namespace {

constexpr size_t kBodyBytes = 1000;

Entry MakeEntry(uint64_t index, int64_t base_offset, uint32_t count, uint64_t term = 1) {
  const std::string body(kBodyBytes, static_cast<char>('a' + index % 26));
  return {{LogIndex(index), Term(term), Offset(base_offset), count, kBodyBytes,
           count > 0 ? raft::EntryKind::kData : raft::EntryKind::kNoop},
          -1,
          Bytes::Copy(body)};
}

Entry Noop(uint64_t index) {
  return {{LogIndex(index), Term(1), Offset(0), 0, 0, raft::EntryKind::kNoop}, -1, Bytes()};
}

TEST(TailCache, FindsTheEntryThatHoldsAnOffset) {
  TailCache cache(1 << 20);
  CachedTail tail(cache);
  tail.Append(MakeEntry(1, 0, 0));
  tail.Append(MakeEntry(2, 0, 10));
  tail.Append(MakeEntry(3, 10, 5));
  EXPECT_EQ(tail.Find(Offset(9))->meta.index, LogIndex(2));
  EXPECT_EQ(tail.Find(Offset(10))->meta.index, LogIndex(3));
  EXPECT_EQ(tail.Find(Offset(15)), nullptr);
  EXPECT_EQ(tail.At(LogIndex(4)), nullptr);
}

TEST(TailCache, AnEarlierIndexReplacesTheSuffix) {
  TailCache cache(1 << 20);
  CachedTail tail(cache);
  tail.Append(MakeEntry(1, 0, 10));
  tail.Append(MakeEntry(2, 10, 10));
  tail.Append(MakeEntry(3, 20, 10));
  tail.Append(MakeEntry(2, 10, 3, 2));
  EXPECT_EQ(tail.back().meta.term, Term(2));
  EXPECT_EQ(tail.At(LogIndex(3)), nullptr);
  EXPECT_EQ(tail.Find(Offset(13)), nullptr);
}

TEST(TailCache, EvictsTheOldestOfTheShardButNothingPinned) {
  TailCache cache(4 * kBodyBytes);
  CachedTail first(cache);
  CachedTail second(cache);
  first.Append(MakeEntry(1, 0, 1));
  second.Append(MakeEntry(1, 0, 1));
  for (uint64_t i = 2; i <= 6; ++i) second.Append(MakeEntry(i, static_cast<int64_t>(i) - 1, 1));
  // Nothing is unpinned yet: the budget has to wait.
  EXPECT_NE(first.At(LogIndex(1)), nullptr);
  EXPECT_GT(cache.bytes(), 4 * kBodyBytes);
  first.Unpin(LogIndex(1));
  second.Unpin(LogIndex(6));
  second.Append(MakeEntry(7, 6, 1));
  EXPECT_EQ(first.At(LogIndex(1)), nullptr);
  EXPECT_EQ(second.At(LogIndex(1)), nullptr);
  EXPECT_NE(second.At(LogIndex(7)), nullptr);
  EXPECT_LE(cache.bytes(), 4 * kBodyBytes);
}

TEST(TailCache, ALogThatStaysPinnedKeepsNoOtherFromBeingEvicted) {
  constexpr uint64_t kBudget = 6 * kBodyBytes;
  TailCache cache(kBudget);
  CachedTail stuck(cache);
  CachedTail busy(cache);
  stuck.Append(MakeEntry(7, 0, 1));
  stuck.Append(MakeEntry(8, 1, 1));
  const auto write = [&](uint64_t from, uint64_t to) {
    for (uint64_t i = from; i <= to; ++i) {
      busy.Append(MakeEntry(i, static_cast<int64_t>(i) - 1, 1));
      busy.Unpin(LogIndex(i));
      EXPECT_LE(cache.bytes(), kBudget) << i;
    }
  };
  write(1, 20);
  EXPECT_NE(stuck.At(LogIndex(7)), nullptr);
  EXPECT_NE(stuck.At(LogIndex(8)), nullptr);
  stuck.Unpin(LogIndex(7));
  write(21, 21);
  EXPECT_EQ(stuck.At(LogIndex(7)), nullptr) << "the oldest, now that it may go";
  write(22, 40);
  EXPECT_NE(stuck.At(LogIndex(8)), nullptr);
  stuck.Unpin(LogIndex(8));
  write(41, 41);
  EXPECT_TRUE(stuck.empty());
}

TEST(TailCacheDeathTest, AGapInTheOffsetsStops) {
  TailCache cache(1 << 20);
  CachedTail tail(cache);
  tail.Append(MakeEntry(1, 0, 10));
  EXPECT_DEATH(tail.Append(MakeEntry(2, 11, 1)), "invariant violated");
}

// A shard closes thousands of logs at once, beside a cache full of small entries of others.
TEST(TailCache, ClosingALogCostsNothingForTheEntriesOfOthers) {
  constexpr uint64_t kEntries = 200'000;
  TailCache cache(uint64_t{1} << 40);
  CachedTail busy(cache);
  for (uint64_t i = 1; i <= kEntries; ++i) busy.Append(Noop(i));
  const std::clock_t begin = std::clock();
  for (int i = 0; i < 20'000; ++i) {
    CachedTail idle(cache);
    idle.Append(Noop(1));
  }
  EXPECT_LT(std::clock() - begin, CLOCKS_PER_SEC) << "4,000,000,000 entries to look at take several seconds";
}

// (A sanitizer has an allocator of its own: then this sees nothing.)
TEST(TailCache, NothingIsLeftOfManyLogsThatWereClosed) {
  TailCache cache(uint64_t{1} << 40);
  const size_t before = HeapStatistics().uordblks;
  for (int i = 0; i < 100'000; ++i) {
    CachedTail tail(cache);
    tail.Append(Noop(1));
  }
  EXPECT_LT(HeapStatistics().uordblks, before + 100'000);
}

// Else the rows of the first would lead to the second, where it got the same memory.
TEST(TailCache, ALogTakesNothingOverFromOneThatWasClosed) {
  TailCache cache(4 * kBodyBytes);
  CachedTail busy(cache);
  std::optional<CachedTail> other(cache);
  other->Append(MakeEntry(1, 0, 1));
  busy.Append(MakeEntry(1, 0, 1));
  busy.Append(MakeEntry(2, 1, 1));
  other.emplace(cache);
  other->Append(MakeEntry(1, 0, 1));
  other->Unpin(LogIndex(1));
  busy.Unpin(LogIndex(2));
  busy.Append(MakeEntry(3, 2, 1));
  EXPECT_EQ(busy.At(LogIndex(1)), nullptr) << "the oldest";
  EXPECT_NE(other->At(LogIndex(1)), nullptr);
}

TEST(TailCache, GivesItsBytesBackWhenALogEnds) {
  TailCache cache(1 << 20);
  {
    CachedTail tail(cache);
    tail.Append(MakeEntry(1, 0, 1));
  }
  EXPECT_EQ(cache.bytes(), 0u);
}

}  // namespace
}  // namespace chronik::log
