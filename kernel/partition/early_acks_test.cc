// SPDX-License-Identifier: Apache-2.0
// Goal: a batch is answered before its commit only with distant followers, and only while the leader is sure to lead.
#include "kernel/partition/early_acks.h"

#include <gtest/gtest.h>

#include <chrono>

namespace chronik::partition {
namespace {

using namespace std::chrono_literals;

TEST(EarlyAcksTest, NeedDistantFollowersAndARecentCommit) {
  EarlyAcks early(500ms);
  Instant appended;
  for (early.OnCommitted(appended, 40ms); appended < Instant(EarlyAcks::kDistantAfter);) {
    EXPECT_FALSE(early.Allowed(appended));
    early.OnCommitted(appended += 100ms, 40ms);
  }
  EXPECT_TRUE(early.Allowed(appended + 499ms));
  EXPECT_FALSE(early.Allowed(appended + 500ms));
  EarlyAcks deposed = early;
  deposed.OnLeadershipLost();
  EXPECT_FALSE(deposed.Allowed(appended));
  early.OnCommitted(appended, 1ms);
  EXPECT_FALSE(early.Allowed(appended));
}

}  // namespace
}  // namespace chronik::partition
