// SPDX-License-Identifier: Apache-2.0
// Goal: a client of a node that is cut off from most brokers looks elsewhere, and no other client is sent away; what a
// node does not see or know misleads nobody. Method: requests against one broker of three.
#include <gmock/gmock.h>

#include "kernel/api/test_fake_broker.h"

namespace chronik::api {
namespace {

using protocol::MetadataRequest;

class CutOffTest : public FakeBrokerTest {
 protected:
  CutOffTest() : FakeBrokerTest(3) {}
  void SetUp() override {
    FakeBrokerTest::SetUp();
    topic_ = fake_.AddTopic("t", {Nodes({2, 1, 3}), Nodes({3, 2, 1})});
    mine_ = fake_.AddTopic("mine", {Nodes({1, 2, 3})});
  }
  auto Metadata(std::optional<std::vector<std::string>> names, bool may_create = false) {
    MetadataRequest request;
    if (names) {
      request.topics.emplace();
      for (const std::string& name : *names) request.topics->emplace_back().name = name;
    }
    request.allow_auto_topic_creation = may_create;
    return Ask(request, 12);
  }
  void CutOff() { fake_.alive = {NodeId(1)}; }

  metadata::TopicPtr topic_;
  metadata::TopicPtr mine_;
};

TEST_F(CutOffTest, ItsClientIsSentAwayFromLeadersThatItCannotSee) {
  CutOff();
  const auto asked = Metadata({{"t"}});
  ASSERT_TRUE(asked.is(Answer::Kind::kClose));
  EXPECT_THAT(asked.why_closed(), testing::HasSubstr("cut off"));
  fake_.leaders.clear();
  EXPECT_TRUE(Metadata({{"t"}}).is(Answer::Kind::kClose)) << "it knows no leader at all";
}

TEST_F(CutOffTest, WhatHasALeaderThatItSeesIsAnswered) {
  CutOff();
  EXPECT_EQ(Metadata({{"mine"}}).Get().topics.at(0).partitions.at(0).leader_id, 1);
  EXPECT_EQ(Metadata({{"t", "mine"}}).Get().topics.size(), 2u) << "a part is of use here";
  fake_.leaders[topic_->partitions[1].group] = {NodeId(1), 2};
  EXPECT_EQ(Metadata({{"t"}}).Get().topics.at(0).partitions.at(1).leader_id, 1);
}

// Whoever is asked names who leads; and nobody whom it cannot see.
TEST_F(CutOffTest, ACoordinatorIsWhoeverLeadsAndIsInReach) {
  fake_.coordinator = model::PartitionRef{topic_->id, PartitionId(1), topic_->partitions[1].group};
  protocol::FindCoordinatorRequest request;
  request.key = "group";
  const auto found = Reply(request, 3);
  EXPECT_EQ(found.error_code, 0);
  EXPECT_EQ(found.node_id, 3);
  CutOff();
  EXPECT_EQ(Reply(request, 3).error_code, Code(KafkaError::kCoordinatorNotAvailable));
}

// An idempotent producer has no coordinator. Java's looks for one all the same if it hears that none is available, and
// dies of that.
TEST_F(CutOffTest, AProducerThatGetsNoIdAsksAgain) {
  EXPECT_EQ(Reply(protocol::InitProducerIdRequest{}, 4).error_code, Code(KafkaError::kCoordinatorLoadInProgress));
}

// librdkafka fails all messages to a topic that is said to be unknown, and bears only this error.
TEST_F(CutOffTest, ATopicThatIsNotKnownMayBeThereElsewhere) {
  EXPECT_EQ(Metadata({{"missing"}}).Get().topics.at(0).error_code, Code(KafkaError::kUnknownTopicOrPartition));
  CutOff();
  EXPECT_TRUE(Metadata({{"missing"}}).is(Answer::Kind::kClose));
  EXPECT_EQ(Metadata({{"mine", "missing"}}).Get().topics.at(1).error_code, Code(KafkaError::kLeaderNotAvailable));
  EXPECT_EQ(Metadata({{"in valid"}}).Get().topics.at(0).error_code, Code(KafkaError::kInvalidTopicException));
}

TEST_F(CutOffTest, ATopicThatMayHaveBeenCreatedIsAskedForAgain) {
  const auto create = [&](ErrorCode failure) {
    fake_.outcomes = {Error{failure, "as the test wants it"}};
    return Metadata({{"new"}}, true).Get().topics.at(0).error_code;
  };
  EXPECT_EQ(create(ErrorCode::kTimedOut), Code(KafkaError::kLeaderNotAvailable));
  EXPECT_EQ(create(ErrorCode::kShuttingDown), Code(KafkaError::kLeaderNotAvailable));
  EXPECT_EQ(create(ErrorCode::kInvalidReplicationFactor), Code(KafkaError::kInvalidReplicationFactor));
}

TEST_F(CutOffTest, AllTopicsAndNoneAreAnswered) {
  CutOff();
  EXPECT_EQ(Metadata(std::nullopt).Get().topics.size(), 2u) << "a client that begins learns the brokers by it";
  EXPECT_TRUE(Metadata(std::vector<std::string>{}).is(Answer::Kind::kReply)) << "the brokers only";
}

// Else producers without keys went on writing to it.
TEST_F(CutOffTest, ALeaderThatIsGoneIsNotNamed) {
  fake_.alive = {NodeId(1), NodeId(2)};
  const auto partitions = Metadata({{"t"}}).Get().topics.at(0).partitions;
  EXPECT_EQ(partitions.at(0).leader_id, 2);
  EXPECT_EQ(partitions.at(0).error_code, 0);
  EXPECT_EQ(partitions.at(1).leader_id, -1);
  EXPECT_EQ(partitions.at(1).error_code, Code(KafkaError::kLeaderNotAvailable));
}

TEST_F(CutOffTest, MetadataWaitsOnlyForAnElectionThatCanBeWon) {
  fake_.AddTopic("alone", {Nodes({3})});
  fake_.alive = {NodeId(1), NodeId(2)};
  fake_.elected = {NodeId(1), 2};
  const auto topics = Metadata({{"t", "alone"}}).Get().topics;
  EXPECT_EQ(topics.at(0).partitions.at(0).leader_id, 2);
  EXPECT_EQ(topics.at(0).partitions.at(1).leader_id, 1);
  EXPECT_EQ(topics.at(1).partitions.at(0).leader_id, -1);
}

TEST_F(CutOffTest, BrokersOutOfReachAreListedForWhoAsksForThemToo) {
  fake_.alive = {NodeId(1), NodeId(2)};
  protocol::DescribeClusterRequest request;
  EXPECT_EQ(Reply(request, 2).brokers.size(), 2u);
  request.include_fenced_brokers = true;
  const auto brokers = Reply(request, 2).brokers;
  ASSERT_EQ(brokers.size(), 3u);
  EXPECT_FALSE(brokers[1].is_fenced);
  EXPECT_TRUE(brokers[2].is_fenced);
}

TEST_F(CutOffTest, ATopicIsDeletedThatAnotherNodeHasJustCreated) {
  TopicId created;
  fake_.news = [&] { created = fake_.AddTopic("new", {Nodes({1})})->id; };
  protocol::DeleteTopicsRequest request;
  request.topic_names = {"new", "missing"};
  const auto answers = Reply(request, 5).responses;
  EXPECT_EQ(answers.at(0).error_code, 0);
  EXPECT_EQ(answers.at(1).error_code, Code(KafkaError::kUnknownTopicOrPartition));
  EXPECT_EQ(fake_.deleted, std::vector<TopicId>{created});
  fake_.outcomes = {Error{ErrorCode::kUnknownTopicId, "another client was faster"}};
  EXPECT_EQ(Reply(request, 5).responses.at(0).error_code, Code(KafkaError::kUnknownTopicOrPartition));
}

TEST_F(CutOffTest, ANodeWithMostBrokersInReachAnswersThatThereIsNoLeader) {
  fake_.alive = {NodeId(1), NodeId(2)};
  fake_.leaders.clear();
  const auto answer = Metadata({{"t"}}).Get();
  EXPECT_EQ(answer.brokers.size(), 2u);
  EXPECT_EQ(answer.topics.at(0).partitions.at(0).leader_id, -1);
  EXPECT_EQ(answer.topics.at(0).partitions.at(0).error_code, Code(KafkaError::kLeaderNotAvailable));
}

}  // namespace
}  // namespace chronik::api
