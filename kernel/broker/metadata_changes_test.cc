// SPDX-License-Identifier: Apache-2.0
// Goal: a change of the metadata counts whichever node was asked for it, and is not given up as an answer was lost.
// Method: whole brokers over stores and a network to order, on one virtual clock.
#include "kernel/broker/test_cluster.h"

namespace chronik::broker {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST_F(ClusterTest, WhatWasDoneThroughAnotherNodeCountsAtOnce) {
  StartAll();
  const auto first_of = [this](const auto& ask) {
    std::optional<std::vector<std::optional<Error>>> outcomes;
    ask([&outcomes](std::vector<std::optional<Error>> said) { outcomes = std::move(said); });
    Until([&outcomes] { return outcomes.has_value(); });
    return outcomes->front();
  };
  const auto grow = [&](uint64_t at, int32_t count) {
    return first_of(
        [&](auto done) { At(at).on(ShardId(0)).topics.CreatePartitions({{"t", count, {}}}, false, seconds(5), done); });
  };
  const auto alter = [&](uint64_t at) {
    const model::TopicConfigChange change{"t", false, {{"retention.ms", model::ConfigChange::How::kSet, "5000"}}};
    return first_of(
        [&](auto done) { At(at).on(ShardId(0)).topics.ChangeTopicConfigs({change}, false, seconds(5), done); });
  };
  // Node 3 has not heard of what node 1 did when it is asked.
  const auto behind = [&](const auto& act) {
    CutOff(3);
    EXPECT_FALSE(act());
    Reconnect(3);
    nodes_.at(3)->shards[0]->Post([this, known = At(3).on(ShardId(0)).cluster.image()] {
      EXPECT_EQ(At(3).on(ShardId(0)).cluster.image(), known);
    });
  };
  behind([&] { return CreateTopic(1, "t", 1); });
  EXPECT_FALSE(alter(3));
  behind([&] { return grow(1, 2); });
  EXPECT_FALSE(grow(3, 3));
  behind([&] {
    const TopicId id = At(1).on(ShardId(0)).cluster.image()->FindTopic("t")->id;
    return first_of([&](auto done) { At(1).on(ShardId(0)).topics.DeleteTopics({{id}}, seconds(5), done); });
  });
  EXPECT_FALSE(CreateTopic(3, "t", 1));
}

TEST_F(ClusterTest, TheLargerOfTwoConcurrentPartitionCountsHolds) {
  StartAll();
  ASSERT_FALSE(CreateTopic(1, "t", 1));
  std::vector<model::Errors> outcomes;
  for (const int32_t count : {2, 3}) {
    At(1).on(ShardId(0)).topics.CreatePartitions({{"t", count, {}}}, false, seconds(5), [&](model::Errors said) {
      outcomes.push_back(std::move(said));
    });
  }
  Until([&] { return outcomes.size() == 2; });
  for (const model::Errors& outcome : outcomes) EXPECT_FALSE(outcome.front());
  EXPECT_EQ(At(1).on(ShardId(0)).cluster.image()->FindTopic("t")->partitions.size(), 3u);
}

TEST_F(ClusterTest, APartitionedNodeDoesNotSayThatATopicExists) {
  StartAll();
  ASSERT_FALSE(CreateTopic(3, "t", 1));
  CutOff(3);
  EXPECT_EQ(CreateTopic(3, "t", 1).value_or(Error{}).code, ErrorCode::kTimedOut);
  Reconnect(3);
}

TEST_F(ClusterTest, WhatDoesNoHarmTwiceIsAskedAgainIfTheAnswerIsLost) {
  StartAll();
  std::optional<model::ClusterReport> cluster;
  At(1).admin().DescribeCluster([&](model::ClusterReport said) { cluster = std::move(said); });
  Until([&] { return cluster.has_value(); });
  const NodeId leader = cluster->metadata_leader;
  const uint64_t asked = leader.value % 3 + 1;
  TestThreads::Thread& leading = *nodes_.at(leader.value)->shards[0];

  leading.Hold(true);
  std::optional<std::vector<model::CreateTopicOutcome>> created;
  At(asked).on(ShardId(0)).topics.CreateTopics({{"t", 1, 3, {}, {}}}, false, seconds(20), [&](auto said) {
    created = said;
  });
  std::optional<Result<model::NewProducerId>> producer;
  At(asked).on(ShardId(0)).transactions.AllocateProducerId([&](auto said) { producer = said; });
  threads_.Run();
  CutOff(asked);
  leading.Hold(false);
  threads_.Advance(milliseconds(300));
  ASSERT_TRUE(At(leader.value).on(ShardId(0)).cluster.image()->FindTopic("t")) << "it did not get there";
  EXPECT_FALSE(producer);
  Reconnect(asked);
  Until([&] { return created && producer; });
  EXPECT_TRUE(producer->ok());
  ASSERT_TRUE(created->front().error);
  EXPECT_EQ(created->front().error->code, ErrorCode::kTimedOut) << "it may be deleted by now, and must not come back";
}

}  // namespace
}  // namespace chronik::broker
