// SPDX-License-Identifier: Apache-2.0
#include "kernel/stores/catch_up_room.h"

#include <gtest/gtest.h>

namespace chronik::stores {
namespace {

// Returns the bytes that are copied, one at a time and without a new measurement.
uint64_t CopyInto(model::DiskRoom disk, uint64_t bytes, uint32_t high_percent = 80) {
  CatchUpRoom room;
  room.OnMeasured(disk, high_percent, {});
  uint64_t copied = 0;
  while (copied < bytes && room.Admit(GroupId(2), 1, bytes - copied - 1, {})) ++copied;
  return copied;
}

TEST(CatchUpRoomTest, ACopyPassesTheLimitOnlyIfItLeavesHalfOfTheRest) {
  EXPECT_EQ(CopyInto({1000, 500}, 450), 450U);
  EXPECT_EQ(CopyInto({1000, 500}, 460), 400U);
  EXPECT_EQ(CopyInto({1000, 980}, 10), 10U);
  EXPECT_EQ(CopyInto({1000, 980}, 15), 0U);
  EXPECT_EQ(CopyInto({1000, 980}, 25, 100), 25U);
  EXPECT_EQ(CopyInto({}, 5000), 5000U);
}

TEST(CatchUpRoomTest, CopiesThatRunTogetherShareThatHalf) {
  CatchUpRoom room;
  room.OnMeasured({1000, 900}, 80, {});
  EXPECT_TRUE(room.Admit(GroupId(2), 40, 0, {}));
  EXPECT_FALSE(room.Admit(GroupId(3), 20, 0, {}));
  room.OnMeasured({1000, 940}, 80, Instant{} + CatchUpRoom::kWriteTime);
  EXPECT_TRUE(room.Admit(GroupId(3), 20, 0, {}));
}

TEST(CatchUpRoomTest, AMeasurementDoesNotForgetWhatIsStillBeingWritten) {
  CatchUpRoom room;
  room.OnMeasured({1000, 500}, 80, {});
  EXPECT_TRUE(room.Admit(GroupId(2), 400, 400, {}));
  room.OnMeasured({1000, 500}, 80, {});
  EXPECT_FALSE(room.Admit(GroupId(2), 400, 0, {}));
  room.OnMeasured({1000, 500}, 80, Instant{} + CatchUpRoom::kWriteTime);
  EXPECT_TRUE(room.Admit(GroupId(2), 400, 0, {}));
}

TEST(CatchUpRoomTest, APauseEndsWithRoomOrWithItsReplica) {
  CatchUpRoom room;
  room.OnMeasured({1000, 950}, 80, {});
  EXPECT_FALSE(room.Admit(GroupId(2), 1, 100, {}));
  EXPECT_FALSE(room.Admit(GroupId(3), 1, 100, {}));
  room.OnMeasured({1000, 500}, 80, {});
  EXPECT_TRUE(room.Admit(GroupId(2), 1, 100, {}));
  EXPECT_EQ(room.paused(), std::vector{GroupId(3)});
  room.OnMeasured({1000, 500}, 80, Instant{} + CatchUpRoom::kPauseLifetime);
  EXPECT_TRUE(room.paused().empty());
}

}  // namespace
}  // namespace chronik::stores
