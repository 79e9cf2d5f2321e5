// SPDX-License-Identifier: Apache-2.0
// Goal: the loop runs each step once, overlaps steps only when it is behind, and reports an error of any thread.
#include "plugins/log_wal/parallel_loop.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <latch>
#include <set>
#include <thread>
#include <vector>

namespace chronik_log_wal {
namespace {

TEST(ParallelLoopTest, StaysOnItsThreadUntilItIsBehind) {
  std::vector<std::thread::id> ran_on(6);
  std::latch together(4);
  const auto behind = [&] { return ran_on[1] != std::thread::id(); };
  const auto step = [&](size_t i) {
    ran_on[i] = std::this_thread::get_id();
    if (i >= 2) together.arrive_and_wait();
    return 0;
  };
  EXPECT_EQ(ParallelLoop(ran_on.size(), 4, behind, step), 0);
  EXPECT_EQ(std::set(ran_on.begin(), ran_on.begin() + 2), std::set{std::this_thread::get_id()});
  EXPECT_EQ(std::set(ran_on.begin() + 2, ran_on.end()).size(), 4U);
}

TEST(ParallelLoopTest, ReportsTheErrorOfAnotherThread) {
  std::latch together(2);
  const auto step = [&together, caller = std::this_thread::get_id()](size_t) {
    together.arrive_and_wait();
    return std::this_thread::get_id() == caller ? 0 : ENOSPC;
  };
  EXPECT_EQ(ParallelLoop(2, 2, [] { return true; }, step), ENOSPC);
}

TEST(ParallelLoopTest, BeginsNoStepAfterAnError) {
  for (const bool behind : {false, true}) {
    size_t steps = 0;
    EXPECT_EQ(ParallelLoop(9, 1, [behind] { return behind; }, [&](size_t) { return ++steps == 3 ? EIO : 0; }), EIO);
    EXPECT_EQ(steps, 3U);
  }
}

}  // namespace
}  // namespace chronik_log_wal
