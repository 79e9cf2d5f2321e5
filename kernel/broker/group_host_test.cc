// SPDX-License-Identifier: Apache-2.0
// Goal: a coordinator of groups that begins again knows what holds, and drops what was committed for topics that went
// while no coordinator was there. Method: a whole broker over a store to order, which is started again.
#include "kernel/coordinator/group_host.h"

#include <gtest/gtest.h>

#include "kernel/broker/test_broker.h"

namespace chronik::broker {
namespace {

using std::chrono::seconds;

constexpr ShardId kHome(0);

class GroupHostTest : public testing::Test {
 protected:
  GroupHostTest() {
    CHRONIK_CHECK(broker_.Start()->ok()) << "start";
    topic_ = broker_.CreateTopic("t", 1);
    bool prepared = false;
    broker_.broker->on(kHome).groups.PrepareGroups([&prepared](const Status& status) { prepared = status.ok(); });
    broker_.threads.Run();
    CHRONIK_CHECK(prepared) << "no topic for offsets";
  }
  ~GroupHostTest() override { broker_.Stop(); }

  template <class Reply>
  Reply Ask(groups::Request request) {
    std::optional<groups::Response> answer;
    broker_.broker->on(kHome).groups.AskGroup("g", std::move(request),
                                              [&answer](groups::Response response) { answer = std::move(response); });
    broker_.threads.Run();
    CHRONIK_CHECK(answer.has_value()) << "no answer";
    return std::get<Reply>(*answer);
  }
  groups::GroupError Commit(const std::string& topic, const TopicId& id, int64_t offset) {
    groups::OffsetCommit commit;
    commit.group = "g";
    commit.topics = {{topic, {{0, offset, -1, ""}}, id}};
    return Ask<groups::OffsetCommitReply>(commit).partitions.at(0).error;
  }
  // All groups that are asked about have one coordinator here, that of "g".
  groups::GroupError Join(const std::string& group, const std::string& member) {
    groups::ConsumerGroupHeartbeat join;
    join.group = group;
    join.member = member;
    join.rebalance_timeout = seconds(60);
    join.topics = {"t"};
    join.owned.emplace();
    return Ask<groups::ConsumerGroupHeartbeatReply>(join).error;
  }
  groups::GroupError Beat(const std::string& group, const std::string& member, int32_t epoch) {
    groups::ConsumerGroupHeartbeat beat;
    beat.group = group;
    beat.member = member;
    beat.epoch = epoch;
    return Ask<groups::ConsumerGroupHeartbeatReply>(beat).error;
  }
  groups::GroupError JoinClassic(const std::string& group) {
    groups::JoinGroup join;
    join.group = group;
    join.session_timeout = seconds(10);
    join.protocol_type = "consumer";
    join.protocols = {{"range", "?"}};
    join.knows_member_id_required = true;
    return Ask<groups::JoinGroupReply>(join).error;
  }
  // 125 partitions of "t" from `first` on, which are 500 kB.
  groups::OffsetCommit Large(int32_t first, int64_t offset) const {
    groups::OffsetCommit commit;
    commit.group = "g";
    commit.topics = {{"t", {}, topic_->id}};
    for (int32_t i = 0; i < 125; ++i)
      commit.topics[0].partitions.push_back({first + i, offset, -1, std::string(4000, 'm')});
    return commit;
  }
  int64_t Committed(const std::string& topic, int32_t partition = 0) {
    groups::OffsetFetch fetch;
    fetch.group = "g";
    fetch.topics = {{topic, {partition}}};
    return Ask<groups::OffsetFetchReply>(fetch).partitions.at(0).offset;
  }
  bool Delete(const metadata::Topic& topic) {
    std::optional<std::vector<std::optional<Error>>> deleted;
    broker_.broker->on(kHome).topics.DeleteTopics({{topic.id}}, seconds(5),
                                                  [&deleted](auto errors) { deleted = std::move(errors); });
    broker_.threads.Run();
    return deleted && !deleted->front();
  }
  void Restart() {
    ASSERT_TRUE(broker_.Stop());
    ASSERT_TRUE(broker_.Start()->ok());
    broker_.threads.Advance(seconds(1));
  }

  TestBroker broker_;
  metadata::TopicPtr topic_;
};

TEST_F(GroupHostTest, OffsetsOutliveTheBroker) {
  EXPECT_EQ(Commit("t", topic_->id, 42), groups::GroupError::kNone);
  Restart();
  EXPECT_EQ(Committed("t"), 42);
}

TEST_F(GroupHostTest, OffsetsOfATopicThatWentUnheardOfGoOnceTheMetadataAreConfirmed) {
  TopicId before = topic_->id;
  before.bytes[7] ^= 1;
  EXPECT_EQ(Commit("t", before, 42), groups::GroupError::kNone);  // of an earlier one of this name
  EXPECT_EQ(Commit("gone", before, 43), groups::GroupError::kNone);
  EXPECT_EQ(Committed("t"), 42);
  Restart();
  EXPECT_EQ(Committed("t"), -1);
  EXPECT_EQ(Committed("gone"), -1);
}

TEST_F(GroupHostTest, TheLogOfACoordinatorStaysAsShortAsWhatItSays) {
  const model::PartitionRef partition = *broker_.broker->on(kHome).groups.CoordinatorOf("g");
  const replica::Replica* const replica = broker_.broker->replica(partition.group);
  groups::OffsetCommit commit;
  commit.group = "g";
  const std::string metadata(4000, 'm');
  for (int64_t offset = 0; offset < 10'000; ++offset) {
    commit.topics = {{"t", {{0, offset, -1, metadata}}, topic_->id}};
    ASSERT_EQ(Ask<groups::OffsetCommitReply>(commit).partitions.at(0).error, groups::GroupError::kNone);
  }
  EXPECT_LT(replica->log_bytes(), 36u << 20) << "only the last cut waits";
  broker_.threads.Advance(seconds(15));
  EXPECT_GT(replica->first_index(), LogIndex(4000));
  EXPECT_LT(replica->log_bytes(), 20u << 20) << "40 MB were written";
  Restart();
  EXPECT_EQ(Committed("t"), 9999);
}

TEST_F(GroupHostTest, SnapshotsRepeatATombstoneAcrossRestartsUntilItsRetentionEnds) {
  const GroupId group = broker_.broker->on(kHome).groups.CoordinatorOf("g")->group;
  const std::string key = groups::EncodeRecord(groups::OffsetRecord{{"g", "gone", 0}, std::nullopt}).key;
  const auto tombstones_after_a_cut = [&] {
    const Offset end = broker_.broker->replica(group)->log_end_offset();
    for (int i = 0; i < 40; ++i) Ask<groups::OffsetCommitReply>(Large(0, i));
    broker_.threads.Advance(seconds(15));
    EXPECT_GE(broker_.broker->replica(group)->first_offset(), end);
    int found = 0;
    coordinator::CoordinatorReplay count{[&](const records::BatchView&, const records::RecordView& record) {
      found += AsText(*record.key) == key && !record.value ? 1 : 0;
      return Status();
    }};
    model::FetchRequest fetch;
    fetch.max_bytes = 32 << 20;
    model::FetchItem& item = fetch.items.emplace_back();
    item.partition = *broker_.broker->on(kHome).groups.CoordinatorOf("g");
    item.max_bytes = 32 << 20;
    broker_.broker->on(kHome).data.Fetch(fetch, [&](const std::vector<model::FetchOutcome>& read) {
      Offset next;
      EXPECT_TRUE(coordinator::ReplayBatches(read.at(0).records.Flatten(), count, &next).ok());
    });
    broker_.threads.Run();
    return found;
  };
  const metadata::TopicPtr gone = broker_.CreateTopic("gone", 1);
  ASSERT_EQ(Commit("gone", gone->id, 42), groups::GroupError::kNone);
  ASSERT_TRUE(Delete(*gone));
  EXPECT_EQ(tombstones_after_a_cut(), 1);
  broker_.threads.Advance(std::chrono::hours(13));
  Restart();
  EXPECT_EQ(tombstones_after_a_cut(), 1);
  broker_.threads.Advance(std::chrono::hours(13));
  Restart();
  EXPECT_EQ(tombstones_after_a_cut(), 0);
}

TEST_F(GroupHostTest, ADeletedOffsetLeavesTheLogWithoutFurtherCommits) {
  const GroupId group = broker_.broker->on(kHome).groups.CoordinatorOf("g")->group;
  for (int32_t first = 0; first < 1000; first += 125) Ask<groups::OffsetCommitReply>(Large(first, 7));
  for (const bool restarts : {false, true}) {
    const metadata::TopicPtr gone = broker_.CreateTopic("gone", 1);
    ASSERT_EQ(Commit("gone", gone->id, 42), groups::GroupError::kNone);
    const Offset behind_the_commit = broker_.broker->replica(group)->log_end_offset();
    ASSERT_TRUE(Delete(*gone));
    if (restarts) Restart();
    broker_.threads.Advance(seconds(90));
    EXPECT_GE(broker_.broker->replica(group)->first_offset(), behind_the_commit);
  }
  const Offset end = broker_.broker->replica(group)->log_end_offset();
  Restart();
  broker_.threads.Advance(seconds(600));
  EXPECT_EQ(broker_.broker->replica(group)->log_end_offset(), end) << "a repeated tombstone causes no snapshot";
  EXPECT_EQ(Committed("t", 999), 7);
}

TEST_F(GroupHostTest, ABurstWaitsUntilRaftTakesIt) {
  int committed = 0;
  for (int i = 0; i < 60; ++i) {
    broker_.broker->on(kHome).groups.AskGroup("g", Large(0, i), [&committed](const groups::Response& response) {
      committed += std::get<groups::OffsetCommitReply>(response).partitions.back().error == groups::GroupError::kNone;
    });
  }
  broker_.threads.Run();
  EXPECT_EQ(committed, 60) << "30 MB at once";
  EXPECT_EQ(Committed("t", 124), 59);
}

TEST_F(GroupHostTest, MoreThanRaftTakesAtOnceIsWrittenAnew) {
  const model::PartitionRef partition = *broker_.broker->on(kHome).groups.CoordinatorOf("g");
  for (int64_t offset = 0; offset < 3; ++offset) {
    for (int32_t i = 0; i < 50; ++i) {
      const auto reply = Ask<groups::OffsetCommitReply>(Large(i * 125, offset));
      ASSERT_EQ(reply.partitions.back().error, groups::GroupError::kNone) << "after " << i << " of round " << offset;
    }
  }
  broker_.threads.Advance(seconds(15));
  EXPECT_GT(broker_.broker->replica(partition.group)->first_index(), LogIndex(20));
  Restart();
  for (int32_t i = 0; i < 50; ++i) EXPECT_EQ(Committed("t", i * 125), 2);
}

TEST_F(GroupHostTest, OffsetsOfADeletedTopicGo) {
  EXPECT_EQ(Commit("t", topic_->id, 42), groups::GroupError::kNone);
  EXPECT_TRUE(Delete(*topic_));
  EXPECT_EQ(Committed("t"), -1);
}

TEST_F(GroupHostTest, OnAFullDiskOffsetsAreServedAndThoseOfADeletedTopicGoOnceThereIsRoom) {
  const metadata::TopicPtr kept = broker_.CreateTopic("kept", 1);
  EXPECT_EQ(Commit("t", topic_->id, 42), groups::GroupError::kNone);
  EXPECT_EQ(Commit("kept", kept->id, 7), groups::GroupError::kNone);
  broker_.disk.FailClientsWith(CHR_E_NO_SPACE);
  EXPECT_NE(Commit("kept", kept->id, 8), groups::GroupError::kNone);
  broker_.threads.Advance(seconds(2));  // its partition starts over
  EXPECT_EQ(Commit("kept", kept->id, 8), groups::GroupError::kCoordinatorNotAvailable);
  EXPECT_EQ(Committed("kept"), 7);
  EXPECT_TRUE(Delete(*topic_));
  EXPECT_EQ(Committed("kept"), 7) << "the coordinator began again";
  Restart();
  broker_.threads.Advance(seconds(2));
  EXPECT_EQ(Committed("kept"), 7);
  EXPECT_EQ(Committed("t"), 42);
  broker_.disk.FailClientsWith(CHR_OK);
  broker_.threads.Advance(seconds(3));
  EXPECT_EQ(Committed("t"), -1);
  EXPECT_EQ(Commit("kept", kept->id, 8), groups::GroupError::kNone);
}

TEST_F(GroupHostTest, OnAFullDiskGroupsGoOnWhoeverComesOrGoesElsewhere) {
  using groups::GroupError;
  ASSERT_EQ(Join("steady", "m"), GroupError::kNone);
  ASSERT_EQ(Join("other", "silent"), GroupError::kNone);
  ASSERT_EQ(Join("other", "leaves"), GroupError::kNone);
  broker_.disk.FailClientsWith(CHR_E_NO_SPACE);
  EXPECT_NE(Commit("t", topic_->id, 43), GroupError::kNone);
  broker_.threads.Advance(seconds(3));
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(Join("other", "new"), GroupError::kCoordinatorNotAvailable);
    EXPECT_EQ(JoinClassic("classic"), GroupError::kCoordinatorNotAvailable);
    EXPECT_EQ(Beat("other", "leaves", -1), GroupError::kCoordinatorNotAvailable);
    EXPECT_EQ(Beat("steady", "m", 1), GroupError::kNone) << i;
    broker_.threads.Advance(seconds(5));
  }
  broker_.disk.FailClientsWith(CHR_OK);
  broker_.threads.Advance(seconds(3));
  EXPECT_EQ(Beat("steady", "m", 1), GroupError::kNone);
  EXPECT_EQ(Beat("other", "silent", 1), GroupError::kUnknownMemberId) << "its session ended long ago";
  EXPECT_EQ(Join("other", "new"), GroupError::kNone);
}

TEST_F(GroupHostTest, ATopicDeletedToMakeRoomDisturbsNoGroup) {
  const metadata::TopicPtr other = broker_.CreateTopic("other", 1);
  ASSERT_EQ(Join("steady", "m"), groups::GroupError::kNone);
  broker_.disk.FailClientsWith(CHR_E_NO_SPACE);
  EXPECT_NE(Commit("t", topic_->id, 43), groups::GroupError::kNone);
  broker_.threads.Advance(seconds(3));
  ASSERT_TRUE(Delete(*topic_));
  for (int i = 0; i < 3; ++i) EXPECT_EQ(Beat("steady", "m", 1), groups::GroupError::kNone) << i;
}

}  // namespace
}  // namespace chronik::broker
