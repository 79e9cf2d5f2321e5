// SPDX-License-Identifier: Apache-2.0
// Goal: a leaving broker's partitions go where there is room, a few at a time, and it is empty in the end. Method:
// plans are applied as they come, until there is none.
#include "kernel/planner/drain.h"

#include <gtest/gtest.h>

#include "kernel/metadata/test_images.h"
#include "kernel/planner/metadata_voters.h"

namespace chronik::planner {
namespace {

const TopicId kId = metadata::MakeTopicId(1);

std::set<NodeId> Nodes(std::initializer_list<uint64_t> ids) {
  std::set<NodeId> out;
  for (const uint64_t id : ids) out.insert(NodeId(id));
  return out;
}

// Brokers 1 to 5 with racks 1 2 0 1 2; six partitions of three replicas on brokers 1, 2 and 3.
metadata::ImagePtr Example() {
  metadata::ImagePtr image = metadata::WithBrokers(5);
  std::vector<metadata::PartitionAssignment> partitions;
  for (int32_t i = 0; i < 6; ++i) partitions.push_back({PartitionId(i), GroupId(0), {NodeId(1), NodeId(2), NodeId(3)}});
  metadata::MustApply(&image, metadata::CreateTopic{"t", kId, partitions, {}, ""});
  return image;
}

ClusterCondition Alive(const std::set<NodeId>& alive) {
  ClusterCondition condition;
  for (const NodeId node : alive) condition.nodes[node] = NodeState::kWorking;
  return condition;
}

// Without `only_led`, every partition has a leader.
DrainPlan Plan(const metadata::MetadataImage& image, const std::set<NodeId>& alive, uint32_t moving_max,
               GroupId only_led = {}) {
  ClusterCondition condition = Alive(alive);
  condition.state_of = [only_led](const metadata::Partition& partition) {
    return only_led == GroupId{} || partition.group == only_led ? PartitionState::kInSync : PartitionState::kLeaderless;
  };
  return PlanDrain(image, condition, {.max_moves = moving_max});
}

TEST(Drain, NothingMovesWhileNobodyLeaves) {
  const DrainPlan plan = Plan(*Example(), Nodes({1, 2, 3, 4, 5}), 10);
  EXPECT_TRUE(plan.moves.empty());
  EXPECT_TRUE(plan.empty.empty());
}

TEST(Drain, MovesAFewAtATimeToWhereThereIsRoomAndARackOfItsOwn) {
  metadata::ImagePtr image = Example();
  metadata::MustApply(&image, metadata::SetBrokerLeaving{NodeId(1)});
  size_t rounds = 0;
  for (DrainPlan plan = Plan(*image, Nodes({2, 3, 4, 5}), 2); !plan.moves.empty();
       plan = Plan(*image, Nodes({2, 3, 4, 5}), 2)) {
    ASSERT_EQ(plan.moves.size(), 1u);
    EXPECT_EQ(plan.moves[0].partitions.size(), 2u);
    EXPECT_TRUE(plan.empty.empty());
    metadata::MustApply(&image, plan.moves[0]);
    EXPECT_TRUE(Plan(*image, Nodes({2, 3, 4, 5}), 2).moves.empty()) << "two are under way";
    for (const metadata::Reassignment& reached : plan.moves[0].partitions) {
      // Broker 4 is in the rack that broker 1 leaves, broker 5 in that of broker 2.
      EXPECT_EQ(reached.replicas, (std::vector<NodeId>{NodeId(4), NodeId(2), NodeId(3)}));
      metadata::MustApply(&image, metadata::FinishReassignment{kId, reached});
    }
    ++rounds;
  }
  EXPECT_EQ(rounds, 3u);
  EXPECT_EQ(Plan(*image, Nodes({2, 3, 4, 5}), 2).empty, std::vector<NodeId>{NodeId(1)});
}

TEST(Drain, ADeadBrokerGetsNothingAndTooFewMakeItWait) {
  metadata::ImagePtr image = Example();
  metadata::MustApply(&image, metadata::SetBrokerLeaving{NodeId(1)});
  const DrainPlan plan = Plan(*image, Nodes({2, 3}), 10);
  EXPECT_TRUE(plan.moves.empty());
  EXPECT_EQ(plan.waiting, 6u);
}

TEST(Drain, MovesThatWaitForADeadBrokerKeepNoOthersWaiting) {
  metadata::ImagePtr image = metadata::WithBrokers(5);
  metadata::MustApply(&image, metadata::CreateTopic{
                                  "x", metadata::MakeTopicId(2), {{PartitionId(0), GroupId(0), {NodeId(4)}}}, {}, ""});
  metadata::MustApply(&image, metadata::CreateTopic{"t", kId, metadata::OnBroker1(2), {}, ""});
  metadata::MustApply(
      &image, metadata::ReassignPartitions{kId, {{PartitionId(0), {NodeId(5)}}, {PartitionId(1), {NodeId(5)}}}});
  metadata::MustApply(&image, metadata::SetBrokerLeaving{NodeId(4)});
  EXPECT_TRUE(Plan(*image, Nodes({1, 2, 3, 4, 5}), 2).moves.empty()) << "two are under way";
  const DrainPlan plan = Plan(*image, Nodes({1, 2, 3, 4}), 2);
  ASSERT_EQ(plan.moves.size(), 1u);
  EXPECT_EQ(plan.moves[0].id, metadata::MakeTopicId(2));
}

TEST(Drain, MovesToABrokerThatLeavesGoElsewhereHoweverManyTheyAre) {
  metadata::ImagePtr image = metadata::WithBrokers(3);
  metadata::MustApply(&image, metadata::CreateTopic{"t", kId, metadata::OnBroker1(4), {}, ""});
  metadata::ReassignPartitions onto_3{kId, {}};
  for (int32_t i = 0; i < 4; ++i) onto_3.partitions.push_back({PartitionId(i), {NodeId(3)}});
  metadata::MustApply(&image, onto_3);
  metadata::MustApply(&image, metadata::SetBrokerLeaving{NodeId(3)});
  const DrainPlan plan = Plan(*image, Nodes({1, 2}), 2);
  ASSERT_EQ(plan.moves.size(), 1u);
  EXPECT_EQ(plan.moves[0].partitions.size(), 4u);
}

// Nobody could copy it, and its new holders would stand in the way of who recovers it. Others do not wait for it.
TEST(Drain, APartitionWithoutALeaderStaysWhereItIsUntilItHasOne) {
  metadata::ImagePtr image = metadata::WithBrokers(4);
  metadata::MustApply(&image, metadata::CreateTopic{"lost", kId, metadata::OnBroker1(2), {}, ""});
  const std::vector<NodeId> three{NodeId(1), NodeId(2), NodeId(3)};
  metadata::MustApply(
      &image, metadata::CreateTopic{"whole", metadata::MakeTopicId(2), {{PartitionId(0), GroupId(0), three}}, {}, ""});
  metadata::MustApply(&image, metadata::SetBrokerLeaving{NodeId(1)});
  const GroupId whole = image->FindTopic("whole")->partitions[0].group;
  const DrainPlan plan = Plan(*image, Nodes({2, 3, 4}), 1, whole);
  ASSERT_EQ(plan.moves.size(), 1u);
  EXPECT_EQ(plan.moves[0].id, metadata::MakeTopicId(2));
  EXPECT_EQ(plan.waiting, 2u);
  EXPECT_EQ(Plan(*image, Nodes({2, 3, 4}), 3).moves.size(), 2u) << "recovered, or elected";
}

// It died after they had begun to move.
TEST(Drain, WhatADeadBrokerTookAlongKeepsItsOtherPartitionsNotWaiting) {
  metadata::ImagePtr image = metadata::WithBrokers(4);
  metadata::MustApply(&image, metadata::CreateTopic{"t", kId, metadata::OnBroker1(2), {}, ""});
  const std::vector<NodeId> three{NodeId(1), NodeId(2), NodeId(3)};
  metadata::MustApply(
      &image, metadata::CreateTopic{"whole", metadata::MakeTopicId(2), {{PartitionId(0), GroupId(0), three}}, {}, ""});
  metadata::MustApply(&image, metadata::SetBrokerLeaving{NodeId(1)});
  metadata::MustApply(&image, Plan(*image, Nodes({2, 3, 4}), 2).moves.at(0));
  const DrainPlan plan = Plan(*image, Nodes({2, 3, 4}), 2, image->FindTopic("whole")->partitions[0].group);
  ASSERT_EQ(plan.moves.size(), 1u);
  EXPECT_EQ(plan.moves[0].id, metadata::MakeTopicId(2));
}

TEST(Drain, SpreadsOverEqualBrokers) {
  metadata::ImagePtr image = metadata::MetadataImage::Empty();
  for (uint64_t node = 1; node <= 4; ++node) metadata::MustApply(&image, metadata::Founder(node));
  metadata::MustApply(&image, metadata::CreateTopic{"t", kId, metadata::OnBroker1(9), {}, ""});
  metadata::MustApply(&image, metadata::SetBrokerLeaving{NodeId(1)});
  const DrainPlan plan = Plan(*image, Nodes({1, 2, 3, 4}), 100);
  std::map<NodeId, int> got;
  for (const metadata::Reassignment& move : plan.moves.at(0).partitions) ++got[move.replicas.front()];
  EXPECT_EQ(got, (std::map<NodeId, int>{{NodeId(2), 3}, {NodeId(3), 3}, {NodeId(4), 3}}));
}

TEST(Drain, WhoCannotBeReplacedIsToldSo) {
  metadata::ImagePtr image = metadata::WithBrokers(3);
  metadata::MustApply(
      &image,
      metadata::CreateTopic{"big", kId, {{PartitionId(0), GroupId(0), {NodeId(1), NodeId(2), NodeId(3)}}}, {}, ""});
  const Status refused = CheckLeaving(*image, NodeId(2));
  ASSERT_FALSE(refused.ok());
  EXPECT_EQ(refused.error().code, ErrorCode::kInvalidReplicationFactor);
  EXPECT_NE(refused.error().message.find("'big'"), std::string::npos);
  EXPECT_EQ(CheckLeaving(*image, NodeId(9)).error().code, ErrorCode::kNotFound);
  metadata::MustApply(&image, metadata::Founder(4));
  EXPECT_TRUE(CheckLeaving(*image, NodeId(2)).ok());
  EXPECT_EQ(CheckLeaving(*metadata::WithBrokers(1), NodeId(1)).error().code, ErrorCode::kInvalidArgument);
}

TEST(Drain, TheSuccessorOfAVoterIsAliveAndStays) {
  metadata::ImagePtr image = metadata::MetadataImage::Empty();
  metadata::MustApply(&image, metadata::SetClusterId{"c", {NodeId(1), NodeId(2), NodeId(3)}});
  for (uint64_t node = 1; node <= 6; ++node) metadata::MustApply(&image, metadata::Founder(node));
  metadata::MustApply(&image, metadata::SetBrokerLeaving{NodeId(5)});
  EXPECT_EQ(MetadataSuccessor(*image, Alive(Nodes({1, 2, 3, 5, 6})), NodeId(3)), NodeId(6));
  EXPECT_EQ(MetadataSuccessor(*image, Alive(Nodes({1, 2, 3, 5, 6})), NodeId(4)), NodeId{}) << "it does not vote";
  EXPECT_EQ(MetadataSuccessor(*image, Alive(Nodes({1, 2, 3, 5})), NodeId(3)), NodeId{});
}

}  // namespace
}  // namespace chronik::planner
