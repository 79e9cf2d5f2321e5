// SPDX-License-Identifier: Apache-2.0
// Goal: an outage makes one batch of a topic wait, and no other topic lose its patience.
#include <gtest/gtest.h>

#include "features/validators/pure/patience.h"

namespace chronik::validators {
namespace {

TEST(Patience, EndsForOneTopicAndReturnsAfterItsOutage) {
  Patience patience;
  const TopicId failing{{1}};
  const TopicId other{{2}};
  const Instant now{};
  EXPECT_TRUE(patience.Waits(failing, {}, false, now));
  EXPECT_FALSE(patience.Waits(failing, Patience::kWait, false, now));
  EXPECT_FALSE(patience.Waits(failing, {}, false, now));
  EXPECT_TRUE(patience.Waits(other, {}, false, now));
  EXPECT_TRUE(patience.Waits(failing, Patience::kWait, true, now));
  EXPECT_FALSE(patience.Waits(failing, Patience::kWaitWithoutRetry, true, now));
  EXPECT_TRUE(patience.Waits(failing, {}, false, now + Patience::kOutage));
}

}  // namespace

}  // namespace chronik::validators
