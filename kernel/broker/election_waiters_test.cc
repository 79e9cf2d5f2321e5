// SPDX-License-Identifier: Apache-2.0
// Goal: a request waits for an election, but a partition that stays without a leader does not slow clients down.
#include "kernel/broker/election_waiters.h"

#include <gtest/gtest.h>

#include <set>

#include "kernel/base/test_executor.h"

namespace chronik::broker {
namespace {

class ElectionWaitersTest : public testing::Test {
 protected:
  void Await() {
    waiters_.Await({GroupId(1), GroupId(2)}, [this] { ++answered_; });
  }
  int AnsweredAfter(Duration time) {
    threads_.Advance(time);
    return answered_;
  }

  TestThreads threads_;
  std::set<GroupId> led_;
  int answered_ = 0;
  ElectionWaiters waiters_{threads_.Add(), [this](GroupId group) { return led_.contains(group); }};
};

TEST_F(ElectionWaitersTest, WaitsForAllLeaders) {
  Await();
  led_ = {GroupId(2)};
  EXPECT_EQ(AnsweredAfter(ElectionWaiters::kWaitMax / 2), 0);
  led_.emplace(1);
  EXPECT_EQ(AnsweredAfter(ElectionWaiters::kPollInterval), 1);
  EXPECT_EQ(threads_.timers(), 0U);
}

TEST_F(ElectionWaitersTest, BacksOffAfterAWaitInVain) {
  Await();
  EXPECT_EQ(AnsweredAfter(ElectionWaiters::kWaitMax), 1);
  Await();
  EXPECT_EQ(answered_, 1);
  EXPECT_EQ(AnsweredAfter({}), 2);
  threads_.Advance(ElectionWaiters::kBackoff);
  Await();
  EXPECT_EQ(AnsweredAfter(ElectionWaiters::kWaitMax / 2), 2);
}

}  // namespace
}  // namespace chronik::broker
