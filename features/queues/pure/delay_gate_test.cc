// SPDX-License-Identifier: Apache-2.0
// Goal: no batch passes before its delay, and no timestamp holds one for longer. Method: examples on a given clock.
#include <gtest/gtest.h>

#include "features/queues/pure/delay_gate.h"

namespace chronik::share {
namespace {

using namespace std::chrono_literals;

struct DelayGateTest : testing::Test {
  DelayGateTest() { gate.SetDelay(10s); }

  bool Admit(int64_t offset, std::chrono::milliseconds timestamp, std::chrono::milliseconds now) {
    gate.Expire(Instant(now));
    return gate.Admit(Offset(offset), Offset(offset + 1), WallTime(timestamp),
                      {Instant(now), WallTime(now), Offset(9)});
  }

  DelayGate gate;
};

TEST_F(DelayGateTest, ItClosesAtTheFirstYoungBatch) {
  EXPECT_TRUE(Admit(0, 80s, 100s));
  EXPECT_FALSE(Admit(1, 95s, 100s));
  EXPECT_EQ(gate.Limit(Offset(9)), Offset(1));
  EXPECT_EQ(gate.opens(), Instant(105001ms));
  EXPECT_FALSE(Admit(1, 95s, 105s));
  EXPECT_TRUE(Admit(1, 95s, 105001ms));
  EXPECT_EQ(gate.Limit(Offset(9)), Offset(9));
}

TEST_F(DelayGateTest, FutureAndMissingTimestampsWaitOneDelayTogether) {
  EXPECT_FALSE(Admit(0, std::chrono::milliseconds::max(), 100s));
  EXPECT_FALSE(Admit(1, -1ms, 109s));
  EXPECT_TRUE(Admit(0, std::chrono::milliseconds::max(), 110s));
  EXPECT_TRUE(Admit(1, -1ms, 110s));
}

}  // namespace
}  // namespace chronik::share
