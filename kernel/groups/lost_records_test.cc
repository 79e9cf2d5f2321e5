// SPDX-License-Identifier: Apache-2.0
// Goal: no position stays beyond a loss, and none that has read the new records is moved back. Method: requests to one
// coordinator whose log, whole and compacted, others replay (test_coordinator.h).
#include <gtest/gtest.h>

#include "kernel/groups/loss_record.h"
#include "kernel/groups/test_classic.h"

namespace chronik::groups {
namespace {

constexpr LogLoss kLoss{3000, Offset(100)};
constexpr LogLoss kLaterLoss{6000, Offset(150)};

class LostRecordsTest : public testing::Test {
 protected:
  LostRecordsTest() { c_.topics.Set("t", 200); }

  LogsShortened Losses(const LogLosses& losses, int32_t partition = 0) const {
    return {{{"t", c_.topics.Find("t").value().id, partition, losses.back().epoch, losses}}};
  }
  GroupError Commit(int64_t offset, int32_t partition = 0, int32_t leader_epoch = -1) {
    OffsetCommit commit = CommitOf("t", partition, offset);
    commit.topics[0].partitions[0].leader_epoch = leader_epoch;
    return c_.Ask<OffsetCommitReply>(commit).partitions.at(0).error;
  }
  GroupError CommitAs(const std::string& member, int32_t generation, int64_t offset) {
    OffsetCommit commit = CommitOf("t", 0, offset);
    commit.member = member;
    commit.generation = generation;
    return c_.Ask<OffsetCommitReply>(commit).partitions.at(0).error;
  }
  OffsetFetchReply::Partition Fetch(int32_t partition = 0) {
    return c_.Ask<OffsetFetchReply>(FetchOf("t", partition)).partitions.at(0);
  }

  TestCoordinator c_;
};

TEST_F(LostRecordsTest, OnlyOffsetsBeyondTheLossAreLowered) {
  Commit(200, 0, 3);
  Commit(200, 1);
  Commit(99, 2, 3);
  Commit(200, 3, kLoss.epoch);
  for (const int32_t partition : {0, 2, 3}) c_.Tell(Losses({kLoss}, partition));
  EXPECT_EQ(Fetch(0).offset, 100);
  EXPECT_EQ(Fetch(0).leader_epoch, -1);
  EXPECT_EQ(Fetch(0).metadata, "m");
  EXPECT_EQ(Fetch(1).offset, 200) << "another partition";
  EXPECT_EQ(Fetch(2).offset, 99);
  EXPECT_EQ(Fetch(3).offset, 200) << "its leader epoch is that of the new records";
}

TEST_F(LostRecordsTest, ALossIsAppliedOnceAcrossMovesAndSnapshots) {
  Commit(200, 130);
  c_.Tell(Losses({kLoss}, 130));
  Commit(250, 130);
  c_.Fail();
  ASSERT_TRUE(c_.RenewSome());
  const size_t appends = c_.log().size();
  c_.Tell(Losses({kLoss}, 130));
  EXPECT_EQ(c_.log().size(), appends);
  EXPECT_EQ(Fetch(130).offset, 250);
  c_.Tell(Losses({kLoss, kLaterLoss}, 130));
  EXPECT_EQ(Fetch(130).offset, 150);
}

TEST_F(LostRecordsTest, ACoordinatorThatMissedSeveralLossesTakesTheLowest) {
  Commit(200);
  c_.HoldCommits();
  c_.Tell(Losses({kLoss}));
  c_.Fail();
  c_.Commit();
  EXPECT_FALSE(c_.coordinator().HasApplied(Losses({kLoss})));
  c_.Tell(Losses({kLoss, kLaterLoss}));
  EXPECT_EQ(Fetch().offset, 100);
}

TEST_F(LostRecordsTest, APartitionThatBeginsAgainWithLowerEpochsLosesItsOffsets) {
  c_.Tell(Losses({kLaterLoss}));
  Commit(200, 0, kLaterLoss.epoch);
  c_.Tell(Losses({{kLoss.epoch, Offset(0)}}));
  EXPECT_EQ(Fetch().offset, 0);
}

TEST_F(LostRecordsTest, APendingOffsetIsLoweredAndStillWaitsForItsTransaction) {
  for (const bool commits : {true, false}) {
    const int32_t partition = commits ? 0 : 1;
    Commit(50, partition);
    c_.Send(TxnOffsetCommit{CommitOf("t", partition, 200), ProducerId(1), 4, "id"});
    c_.Tell(Losses({kLoss}, partition));
    EXPECT_EQ(Fetch(partition).offset, 50);
    c_.Fail();
    c_.Send(EndTransaction{ProducerId(1), 4, 7, commits});
    c_.Fail();
    EXPECT_EQ(Fetch(partition).offset, commits ? 100 : 50);
  }
  OffsetCommit of_new_records = CommitOf("t", 0, 300);
  of_new_records.topics[0].partitions[0].leader_epoch = kLoss.epoch;
  c_.Send(TxnOffsetCommit{of_new_records, ProducerId(1), 4, "id"});
  c_.Send(EndTransaction{ProducerId(1), 4, 7, true});
  c_.Fail();
  EXPECT_EQ(Fetch().offset, 300);
}

TEST_F(LostRecordsTest, AClassicMemberCannotCommitItsOldPosition) {
  const Joined before = MakeStable(c_, {JoinOf("")})[0];
  c_.Tell(Losses({kLoss}));
  c_.Fail();
  EXPECT_EQ(CommitAs(before.id, before.generation, 200), GroupError::kUnknownMemberId);
  const Joined after = MakeStable(c_, {JoinOf("")})[0];
  c_.Fail();
  c_.Tell(Losses({kLoss}));
  EXPECT_EQ(CommitAs(after.id, after.generation, 200), GroupError::kNone);
}

TEST_F(LostRecordsTest, ALateCommitFromOutsideTheGroupIsLoweredByItsLeaderEpoch) {
  c_.Tell(Losses({kLoss, kLaterLoss}));
  c_.Fail();
  const auto stored = [this](int64_t offset, int32_t leader_epoch, int32_t partition = 0) {
    EXPECT_EQ(Commit(offset, partition, leader_epoch), GroupError::kNone);
    return Fetch(partition).offset;
  };
  EXPECT_EQ(stored(200, 3), 100);
  EXPECT_EQ(stored(99, 3), 99);
  EXPECT_EQ(stored(200, kLoss.epoch), 150);
  EXPECT_EQ(stored(200, kLaterLoss.epoch), 200);
  EXPECT_EQ(stored(201, -1), 201);
  EXPECT_EQ(stored(202, 0), 202);
  EXPECT_EQ(stored(200, 3, 1), 200) << "another partition";

  OffsetCommit commit = CommitOf("t", 0, 300);
  commit.topics[0].partitions[0].leader_epoch = 3;
  c_.Send(TxnOffsetCommit{commit, ProducerId(1), 4, "id"});
  c_.Send(EndTransaction{ProducerId(1), 4, 7, true});
  EXPECT_EQ(Fetch().offset, 100);

  c_.Tell(Losses({{5, Offset(0)}}));
  EXPECT_EQ(stored(200, 6), 200) << "the partition has begun again with lower epochs";
}

TEST_F(LostRecordsTest, OnlyConsumersOfTheTopicJoinAgain) {
  c_.topics.Set("other", 1);
  const auto join = [this](const std::string& group, const std::string& topic) {
    ConsumerGroupHeartbeat beat;
    beat.group = group;
    beat.member = "m";
    beat.rebalance_timeout = 60s;
    beat.topics = std::vector{topic};
    beat.owned.emplace();
    return c_.Ask<ConsumerGroupHeartbeatReply>(beat).epoch;
  };
  const int32_t epoch = join("g", "t");
  join("h", "other");
  c_.Tell(Losses({kLoss}));
  EXPECT_EQ(CommitAs("m", epoch, 200), GroupError::kUnknownMemberId);
  EXPECT_EQ(c_.Ask<ConsumerGroupDescribeReply>(ConsumerGroupDescribe{{"h"}}).groups.at(0).members.size(), 1U);
}

TEST_F(LostRecordsTest, TheLossesOfADeletedTopicAreForgotten) {
  const LogsShortened losses = Losses({kLoss});
  c_.Tell(losses);
  c_.topics.Remove("t");
  c_.Fail();
  ASSERT_TRUE(c_.coordinator().HasOrphans());
  c_.Tell(DropOrphans{});
  c_.Fail();
  EXPECT_FALSE(c_.coordinator().HasOrphans());
  EXPECT_FALSE(c_.coordinator().HasApplied(losses));
}

TEST(LossRecord, IsSkippedByOtherReadersAndRefusedIfCutShort) {
  for (const LossRecord& record : {LossRecord(AppliedLossesRecord{{TopicId(), 1}, {{64, 3000, Offset(100)}}}),
                                   LossRecord(PendingLimitRecord{{"g", "t", 1}, 3000, Offset(100)})}) {
    const EncodedRecord encoded = EncodeLossRecord(record);
    const ByteView key = AsBytes(encoded.key);
    const ByteView value = AsBytes(encoded.value.value());
    EXPECT_FALSE(DecodeRecord(key, value)->has_value());
    EXPECT_EQ(EncodeLossRecord(DecodeLossRecord(key, value)->value()).value, encoded.value);
    for (size_t size = 0; size < value.size(); ++size) EXPECT_FALSE(DecodeLossRecord(key, value.first(size)).ok());
  }
}

}  // namespace
}  // namespace chronik::groups
