// SPDX-License-Identifier: Apache-2.0
// Goal: all that ask together get no more than the rate, each in its turn, and none of it is lost.
#include "kernel/replica/recovery_throttle.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "kernel/base/test_executor.h"

namespace chronik::replica {
namespace {

constexpr uint64_t kRate = 1'000'000;

constexpr GroupId kPartition{7};
constexpr NodeId kFollower{2};

class RecoveryThrottleTest : public testing::Test {
 protected:
  void Ask(RecoveryThrottle& throttle, int who, uint64_t bytes, GroupId group = kPartition, NodeId to = kFollower) {
    throttle.Ask(&who_[static_cast<size_t>(who)], group, to, [=, this, &throttle] {
      order_.push_back(who);
      throttle.Took(group, to, bytes);
    });
  }
  double Served(int who) const { return static_cast<double>(std::ranges::count(order_, who)); }

  TestThreads threads_;
  TestThreads::Thread& shard_ = threads_.Add();
  RecoveryLimits limits_{kRate};
  RecoveryThrottle throttle_{shard_, limits_};
  int who_[4] = {};
  std::vector<int> order_;
};

TEST_F(RecoveryThrottleTest, NoMoreThanTheRateAndInOrder) {
  for (int round = 0; round < 5; ++round) {
    for (int who = 0; who < 4; ++who) Ask(throttle_, who, 500'000);
  }
  threads_.Advance(std::chrono::milliseconds(4900));
  EXPECT_GE(order_.size(), 9u);
  EXPECT_LE(order_.size(), 11u) << "ten times half a second's worth";
  threads_.Advance(std::chrono::seconds(10));
  ASSERT_EQ(order_.size(), 20u);
  for (size_t i = 0; i < order_.size(); ++i) EXPECT_EQ(order_[i], static_cast<int>(i % 4));
}

TEST_F(RecoveryThrottleTest, IdleTimeIsNotSavedUp) {
  threads_.Advance(std::chrono::hours(1));
  for (int i = 0; i < 100; ++i) Ask(throttle_, 0, 50'000);
  EXPECT_LE(order_.size(), 4u);
}

TEST_F(RecoveryThrottleTest, WhoGoesAwayTakesNothing) {
  for (int who = 0; who < 4; ++who) Ask(throttle_, who, 500'000);
  throttle_.Forget(&who_[2]);
  threads_.Advance(std::chrono::seconds(10));
  EXPECT_EQ(order_, (std::vector<int>{0, 1, 3}));
}

TEST_F(RecoveryThrottleTest, WithoutALimitNobodyWaits) {
  limits_.Set({});
  for (int i = 0; i < 100; ++i) Ask(throttle_, 0, 1'000'000);
  EXPECT_EQ(order_.size(), 100u);
}

TEST_F(RecoveryThrottleTest, ShardsShareOneRate) {
  RecoveryThrottle other(threads_.Add(), limits_);
  for (int i = 0; i < 100; ++i) {
    Ask(throttle_, 0, 100'000);
    Ask(other, 1, 100'000);
  }
  threads_.Advance(std::chrono::seconds(5));
  EXPECT_NEAR(Served(0) + Served(1), 50, 3);
}

TEST_F(RecoveryThrottleTest, ASlowReceiverHoldsUpNoOther) {
  limits_.Set({{kRate, 0}, {{kFollower, {kRate / 10, 0}}}, {}});
  for (int i = 0; i < 100; ++i) {
    Ask(throttle_, 0, 100'000);
    Ask(throttle_, 1, 100'000, kPartition, NodeId(3));
  }
  threads_.Advance(std::chrono::seconds(5));
  EXPECT_NEAR(Served(0), 5, 1);
  EXPECT_NEAR(Served(1), 45, 3);
}

TEST_F(RecoveryThrottleTest, KafkasRatesLimitOnlyTheNamedReplicasAndCanBeLifted) {
  const GroupId of_follower(8);
  limits_.Set({{0, kRate / 10},
               {{kFollower, {0, kRate / 5}}},
               {{kPartition, {true, {}}}, {of_follower, {false, {kFollower}}}}});
  for (int i = 0; i < 50; ++i) {
    Ask(throttle_, 0, 100'000);
    Ask(throttle_, 1, 100'000, of_follower);
    Ask(throttle_, 2, 100'000, GroupId(9));
  }
  threads_.Advance(std::chrono::seconds(5));
  EXPECT_NEAR(Served(0), 5, 1);
  EXPECT_NEAR(Served(1), 10, 1);
  EXPECT_EQ(Served(2), 50);
  limits_.Set({});
  threads_.Advance(std::chrono::seconds(1));
  EXPECT_EQ(order_.size(), 150u);
}

}  // namespace
}  // namespace chronik::replica
