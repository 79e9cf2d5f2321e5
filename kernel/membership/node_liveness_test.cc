// SPDX-License-Identifier: Apache-2.0
#include "kernel/membership/node_liveness.h"

#include <gtest/gtest.h>

namespace chronik::membership {
namespace {

TEST(NodeLiveness, GroupsWakeForANewNodeAndANewEpoch) {
  NodeLiveness liveness(2);
  EXPECT_TRUE(liveness.OnPulse(NodeId(2), 7));
  EXPECT_FALSE(liveness.OnPulse(NodeId(2), 7));
  EXPECT_TRUE(liveness.OnPulse(NodeId(2), 8));
}

TEST(NodeLiveness, ANodeFallsSilentOnceAndReturnsWithTheSameEpoch) {
  NodeLiveness liveness(2);
  liveness.OnPulse(NodeId(2), 7);
  for (int tick = 1; tick <= 5; ++tick) {
    liveness.OnPulse(NodeId(3), 1);
    EXPECT_EQ(liveness.Tick(), tick == 3 ? std::vector{NodeId(2)} : std::vector<NodeId>{}) << tick;
  }
  EXPECT_TRUE(liveness.OnPulse(NodeId(2), 7));
}

}  // namespace
}  // namespace chronik::membership
