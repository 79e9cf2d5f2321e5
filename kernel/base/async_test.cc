// SPDX-License-Identifier: Apache-2.0
// Goal: callbacks run once and on their own thread; timers and deadlines fire once or not at all. Method: a virtual
// clock.
#include "kernel/base/async.h"

#include <gtest/gtest.h>

#include "kernel/base/gather.h"
#include "kernel/base/test_executor.h"
#include "kernel/base/timer.h"

namespace chronik {
namespace {

using std::chrono::seconds;

class AsyncTest : public testing::Test {
 protected:
  TestThreads threads_;
  Executor& first_ = threads_.Add();
  Executor& second_ = threads_.Add();
};

TEST_F(AsyncTest, CallOnWorksOnTheTargetAndAnswersOnTheCaller) {
  std::optional<bool> right_threads;
  first_.Post([&] {
    CallOn<bool>(
        second_, first_, [&](bool on_target) { right_threads = on_target && first_.InThread(); },
        [&](Callback<bool> answer) { answer(second_.InThread()); });
  });
  threads_.Run();
  EXPECT_EQ(right_threads, true);
}

TEST_F(AsyncTest, ACallOnTheWrongThreadAborts) {
  first_.Post([&] { CHRONIK_CHECK_THREAD(second_); });
  EXPECT_DEATH(threads_.Run(), "another thread");
}

TEST_F(AsyncTest, GatherKeepsTheOrderOfItsSlots) {
  std::vector<Callback<int>> slots;
  std::vector<int> outcomes;
  GatherAll<int>(
      2, [&](std::vector<int> all) { outcomes = std::move(all); },
      [&](size_t, Callback<int> slot) { slots.push_back(std::move(slot)); });
  slots[1](20);
  EXPECT_TRUE(outcomes.empty());
  slots[0](10);
  EXPECT_EQ(outcomes, (std::vector{10, 20}));
}

TEST_F(AsyncTest, GatherEndsAtItsDeadlineAndIgnoresLateOutcomes) {
  std::vector<std::vector<int>> calls;
  const auto gather = std::make_shared<Gather<int>>(2, [&](std::vector<int> all) { calls.push_back(std::move(all)); });
  gather->SetDeadline(first_, seconds(1));
  gather->Put(1, 20);
  threads_.Advance(seconds(1));
  gather->Put(0, 10);
  EXPECT_EQ(calls, (std::vector<std::vector<int>>{{0, 20}}));
}

TEST_F(AsyncTest, ATimerRunsOnlyItsLatestTaskAndNoneAfterItsEnd) {
  std::vector<int> fired;
  {
    Timer timer(first_);
    timer.Start(seconds(1), [&] { fired.push_back(1); });
    timer.Start(seconds(2), [&] { fired.push_back(2); });
    threads_.Advance(seconds(3));
    EXPECT_FALSE(timer.pending());
    timer.Start(seconds(1), [&] { fired.push_back(3); });
  }
  threads_.Advance(seconds(3));
  EXPECT_EQ(fired, std::vector{2});
}

}  // namespace
}  // namespace chronik
