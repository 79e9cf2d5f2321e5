// SPDX-License-Identifier: Apache-2.0
// Goal: the age of what a follower lacks is an upper bound, and exact where a follower has stopped.
#include "kernel/partition/append_times.h"

#include <gtest/gtest.h>

namespace chronik::partition {
namespace {

Instant Second(uint64_t count) { return Instant{} + std::chrono::seconds(count); }

// Entry n is appended just before second n.
TEST(AppendTimes, ALongCutKeepsItsBeginningAndStaysEvenlySampled) {
  AppendTimes times;
  times.Begin(LogIndex(10), Second(10));
  EXPECT_EQ(times.CompleteUntil(LogIndex(9)), std::nullopt);
  for (uint64_t n = 11; n <= 10'000; ++n)
    times.Sample(LogIndex(n), Second(n), {LogIndex{}, LogIndex(std::min<uint64_t>(n, 777)), LogIndex(n)});
  EXPECT_EQ(times.CompleteUntil(LogIndex(777)), Second(777));
  for (uint64_t match = 10; match <= 10'000; ++match) {
    const Instant until = times.CompleteUntil(LogIndex(match)).value_or(Instant::max());
    ASSERT_LE(until, Second(match));
    ASSERT_LT(Second(match) - until, std::chrono::seconds(1000));
  }
}

TEST(AppendTimes, AnIdleLogIsCompleteUntilTheLastLook) {
  AppendTimes times;
  times.Begin(LogIndex(5), Second(1));
  times.Sample(LogIndex(5), Second(60), {LogIndex(5)});
  times.Sample(LogIndex(6), Second(61), {LogIndex(5)});
  EXPECT_EQ(times.CompleteUntil(LogIndex(5)), Second(60));
}

}  // namespace
}  // namespace chronik::partition
