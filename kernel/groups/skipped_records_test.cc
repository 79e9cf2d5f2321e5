// SPDX-License-Identifier: Apache-2.0
// Goal: a group skips nothing of an added partition, keeps its offsets while their records may be there, and has the
// deleted records that it skips on record. Method: requests to one coordinator whose log others replay.
#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

#include "kernel/groups/test_classic.h"

namespace chronik::groups {
namespace {

class SkippedRecordsTest : public testing::Test {
 protected:
  explicit SkippedRecordsTest(const Options& options = {}) : c_(options) { c_.topics.Set("t", 2); }

  OffsetCommit CommitWithId(int32_t partition, int64_t offset) const {
    OffsetCommit commit = CommitOf("t", partition, offset);
    commit.topics[0].id = c_.topics.Find("t").value().id;
    return commit;
  }
  void Commit(int32_t partition, int64_t offset) {
    EXPECT_EQ(c_.Ask<OffsetCommitReply>(CommitWithId(partition, offset)).partitions.at(0).error, GroupError::kNone);
  }
  OffsetFetchReply::Partition Fetch(int32_t partition) {
    return c_.Ask<OffsetFetchReply>(FetchOf("t", partition)).partitions.at(0);
  }
  std::vector<int64_t> Offsets() { return {Fetch(0).offset, Fetch(1).offset, Fetch(2).offset, Fetch(3).offset}; }
  void Overtake(int64_t offset, int64_t log_start, uint64_t records) {
    c_.topics.overruns.Add({c_.topics.Find("t").value().id, 0, Offset(offset), Offset(log_start), records});
  }

  TestCoordinator c_;
};

TEST_F(SkippedRecordsTest, OnlyAddedPartitionsStartAtZero) {
  Commit(0, 7);
  c_.topics.Set("t", 3);
  c_.Fail();
  Commit(0, 8);
  EXPECT_EQ(Offsets(), (std::vector<int64_t>{8, -1, 0, -1}));
  OffsetFetch all;
  all.group = "g";
  EXPECT_EQ(c_.Ask<OffsetFetchReply>(all).partitions.at(1).partition, 2) << "tools and links see it";
  Commit(2, 5);
  EXPECT_EQ(Fetch(2).offset, 5);
}

TEST_F(SkippedRecordsTest, MembersThatHaveCommittedNothingGetAddedPartitionsWhole) {
  MakeStable(c_, {JoinOf("")});
  EXPECT_EQ(Fetch(0).offset, -1);
  c_.topics.Set("t", 3);
  EXPECT_EQ(Offsets(), (std::vector<int64_t>{-1, -1, 0, -1}));
  c_.Fail();
  EXPECT_EQ(Offsets(), (std::vector<int64_t>{-1, -1, 0, -1})) << "under a new coordinator";
  ASSERT_TRUE(c_.RenewSome() || c_.RenewSome());
  EXPECT_EQ(Offsets(), (std::vector<int64_t>{-1, -1, 0, -1})) << "after a snapshot";
}

TEST_F(SkippedRecordsTest, AGroupWithoutCommitsEndsWithItsFirstSight) {
  MakeStable(c_, {JoinOf("")});
  Fetch(0);
  c_.Advance(2h);
  c_.topics.Set("t", 3);
  c_.Fail();
  EXPECT_EQ(Fetch(2).offset, -1);
  EXPECT_TRUE(c_.Ask<ListGroupsReply>(ListGroups{}).groups.empty());
}

TEST_F(SkippedRecordsTest, AGroupThatBeginsAfterTheGrowthFollowsItsOwnPolicy) {
  Commit(0, 7);
  c_.topics.Set("t", 3);
  c_.Ask<OffsetDeleteReply>(OffsetDelete{"g", {{"t", {0}}}});
  Commit(1, 4);
  EXPECT_EQ(Offsets(), (std::vector<int64_t>{-1, 4, -1, -1}));
}

TEST_F(SkippedRecordsTest, OffsetsOfAnEarlierReleaseCountAsReading) {
  c_.topics.stores_missed_records = false;
  Commit(0, 7);
  EXPECT_EQ(std::get<OffsetRecord>(c_.LastRecords().at(0)).value.value().first_partitions, 0);
  c_.Fail();
  c_.topics.stores_missed_records = true;
  c_.Advance(20min);
  c_.topics.Set("t", 3);
  c_.Fail();
  EXPECT_EQ(Fetch(2).offset, 0);
}

TEST_F(SkippedRecordsTest, AJumpOverDeletedRecordsIsCountedOnceAndKept) {
  Commit(0, 4);
  Overtake(6, 100, 90);
  Overtake(50, 100, 48);  // another consumer
  Commit(0, 6);
  EXPECT_EQ(Fetch(0).missed, 0U);
  Commit(0, 101);
  Commit(0, 102);
  c_.Fail();
  EXPECT_EQ(Fetch(0).missed, 90U);
  Overtake(102, 110, 8);
  for (const bool commits : {false, true}) {
    c_.Ask<OffsetCommitReply>(TxnOffsetCommit{CommitWithId(0, 111), ProducerId(1), 0, "id", false});
    c_.Ask<EndTransactionReply>(EndTransaction{ProducerId(1), 0, 0, commits});
    EXPECT_EQ(Fetch(0).missed, commits ? 98U : 90U);
  }
}

TEST_F(SkippedRecordsTest, AGroupThatIsAheadOfAnOvertakenOneHasMissedNothing) {
  Commit(0, 90);
  Overtake(6, 100, 94);
  Commit(0, 120);
  EXPECT_EQ(Fetch(0).missed, 0U);
}

class OffsetsFollowTopicsTest : public SkippedRecordsTest {
 protected:
  OffsetsFollowTopicsTest() : SkippedRecordsTest(Following()) {}

  static Options Following() {
    Options options;
    options.offsets_retention = 1h;
    options.offsets_follow_topics = true;
    options.max_groups = 4;
    return options;
  }
};

TEST_F(OffsetsFollowTopicsTest, TheyStayAsLongAsARecord) {
  c_.topics.record_lifetime = 5h;
  Commit(0, 7);
  c_.Advance(4h);
  EXPECT_EQ(Fetch(0).offset, 7);
  c_.Advance(2h);
  EXPECT_EQ(Fetch(0).offset, -1);
}

TEST_F(OffsetsFollowTopicsTest, TheyMakeRoomForNewGroups) {
  c_.topics.record_lifetime = Milliseconds::max();
  Commit(0, 7);
  c_.Advance(10h);
  EXPECT_EQ(Fetch(0).offset, 7);
  OffsetCommit other = CommitWithId(0, 1);
  for (const char* const name : {"h", "i"}) {
    other.group = name;
    c_.Ask<OffsetCommitReply>(other);
  }
  c_.Advance(20min);
  EXPECT_EQ(Fetch(0).offset, -1);
}

}  // namespace
}  // namespace chronik::groups
