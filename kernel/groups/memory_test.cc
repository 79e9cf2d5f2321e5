// SPDX-License-Identifier: Apache-2.0
// Goal: the groups of all coordinators together stay within their memory, and existing offsets can still be committed.
// Method: coordinators that share their options.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "kernel/groups/test_classic.h"

namespace chronik::groups {
namespace {

TEST(GroupMemory, ALargeGroupLeavesRoomForASmallOneButNotForAnotherLargeOne) {
  Options options;
  options.max_total_bytes = 1 << 20;
  JoinGroup large = JoinOf("");
  large.protocols[0].metadata = std::string(500 << 10, 'x');
  TestCoordinator second(options);
  {
    TestCoordinator first(options);
    first.Send(large);
    EXPECT_EQ(second.Ask<JoinGroupReply>(large).error, GroupError::kGroupMaxSizeReached);
    MakeStable(second, {JoinOf("")});
  }
  EXPECT_LT(options.total_bytes->load(), 2000U);
}

TEST(GroupMemory, WhenItIsFullOnlyKnownOffsetsAreCommitted) {
  Options options;
  options.max_total_bytes = 10'000;
  TestCoordinator c(options);
  const auto commit = [&](int32_t partition) {
    return c.Ask<OffsetCommitReply>(CommitOf("t", partition, 1)).partitions.at(0).error;
  };
  for (int32_t partition = 0; partition < 100; ++partition) commit(partition);
  EXPECT_EQ(commit(100), GroupError::kInvalidCommitOffsetSize);
  EXPECT_EQ(commit(0), GroupError::kNone);
  c.Ask<DeleteGroupsReply>(DeleteGroups{{"g"}});
  EXPECT_EQ(options.total_bytes->load(), 0U);
  EXPECT_EQ(commit(100), GroupError::kNone);
}

TEST(GroupMemory, OffsetsLeaveRoomForMembersAndForABoundedNumberOfTransactions) {
  Options options;
  options.max_total_bytes = 10'000;
  TestCoordinator c(options);
  for (int32_t partition = 0; partition < 100; ++partition) c.Ask<OffsetCommitReply>(CommitOf("t", partition, 1));
  MakeStable(c, {JoinOf("")});
  const auto commit = [&](int64_t producer) {
    const TxnOffsetCommit request{CommitOf("t", 0, 2), ProducerId(producer), 1, "id", false};
    return c.Ask<OffsetCommitReply>(request).partitions.at(0).error;
  };
  EXPECT_EQ(commit(0), GroupError::kNone);
  for (int64_t producer = 1; producer < 100; ++producer) commit(producer);
  EXPECT_LE(options.total_bytes->load(), options.max_total_bytes);
}

}  // namespace

}  // namespace chronik::groups
