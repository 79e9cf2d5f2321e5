// SPDX-License-Identifier: Apache-2.0
// Goal: every node tells the same, true story about leaders, in-sync replicas and health. Method: as in
// cluster_test.cc.
#include <gmock/gmock.h>

#include "kernel/admin/health.h"
#include "kernel/broker/test_cluster.h"

namespace chronik::broker {
namespace {

using std::chrono::seconds;
using testing::Contains;
using testing::IsEmpty;

class ClusterHealthTest : public ClusterTest {
 protected:
  template <class Judge>
  std::set<std::string> Kinds(uint64_t at, Judge judge) {
    std::optional<model::ClusterReport> cluster;
    At(at).admin().DescribeConfirmedCluster([&](model::ClusterReport report) { cluster = std::move(report); });
    Until([&] { return cluster.has_value(); });
    std::set<std::string> kinds;
    for (const admin::Reason& reason : judge(*cluster, *Partitions(at, ""))) kinds.insert(reason.kind);
    return kinds;
  }
  std::set<std::string> Wrong(uint64_t at) { return Kinds(at, admin::WhatIsWrong); }
  std::set<std::string> NotStop(uint64_t at) { return Kinds(at, admin::WhyNotStop); }

  void StartFour() {
    StartAll();
    Start(4);
    Until([this] { return Started(4); });
  }

  void ExpectOnAll(const std::string& kind) {
    for (const auto& [id, node] : nodes_) EXPECT_THAT(Wrong(id), Contains(kind)) << "node " << id;
  }

  void AwaitHealthOnAll() {
    for (const auto& node : nodes_) Until([&] { return Wrong(node.first).empty(); });
  }
};

TEST_F(ClusterHealthTest, ANodeThatIsBeingRefilledIsNotInSync) {
  recovery_bytes_per_second_ = 100'000;
  tail_cache_bytes_ = 10'000;
  StartAll();
  const model::PartitionRef partition = CreateOn("t", {NodeId(1), NodeId(2), NodeId(3)});
  for (int i = 0; i < 30; ++i) ASSERT_FALSE(Produce(1, partition, std::string(10'000, 'x')).error);
  AwaitHealthOnAll();
  Stop(3);
  nodes_.at(3)->NewDisk();
  Start(3);
  Until([this] { return Started(3); });
  while (At(3).replica(partition.group)->durable_index() < At(1).replica(partition.group)->durable_index()) {
    ExpectOnAll("under_replicated");
    ASSERT_THAT(NotStop(2), Contains("loses_majority"));
    ASSERT_FALSE(HasFailure());
    threads_.Advance(std::chrono::milliseconds(100));
  }
  AwaitHealthOnAll();
  EXPECT_THAT(NotStop(2), IsEmpty());
}

TEST_F(ClusterHealthTest, ANewLeaderDoesNotCountAFollowerThatHasNotAnswered) {
  StartAll();
  const GroupId group = CreateOn("t", {NodeId(1), NodeId(2), NodeId(3)}).group;
  Stop(1);
  Until([this] { return Leader(2, "t", 0) > 1; });
  EXPECT_EQ(At(2).on(ShardId(0)).cluster.in_sync(group), (std::vector{NodeId(2), NodeId(3)}));
}

TEST_F(ClusterHealthTest, ANodeWithoutAReplicaLearnsThatLeadershipWasLost) {
  StartFour();
  CreateOn("t", {NodeId(1), NodeId(4)});
  Until([this] { return Leader(2, "t", 0) == 1; });
  Stop(4);
  threads_.Advance(seconds(4));
  for (const uint64_t id : {1, 2, 3}) {
    EXPECT_EQ(Leader(id, "t", 0), 0u) << id;
    EXPECT_THAT(Wrong(id), Contains("offline")) << id;
  }
}

TEST_F(ClusterHealthTest, ALostNoticeIsMadeUpFor) {
  StartAll();
  network_.tamper = [](NodeId to, uint32_t, uint8_t* frame, size_t size) {
    const bool notice = size > 2 && frame[1] == static_cast<uint8_t>(cluster::FrameKind::kNotice);
    if (notice && to == NodeId(3)) frame[2] = UINT8_MAX;  // a topic that nobody reads
  };
  CreateOn("t", {NodeId(1), NodeId(2)});
  threads_.Advance(seconds(2));
  ASSERT_EQ(Leader(3, "t", 0), 0u);
  network_.tamper = nullptr;
  threads_.Advance(seconds(2));
  EXPECT_EQ(Leader(3, "t", 0), 1u);
}

TEST_F(ClusterHealthTest, AFullDiskShowsOnEveryNodeForAsLongAsItLasts) {
  StartAll();
  const model::PartitionRef partition = CreateOn("t", {NodeId(2)});
  nodes_.at(2)->disk->FailClientsWith(CHR_E_NO_SPACE);
  ASSERT_TRUE(Produce(2, partition, "no room").error);
  for (int i = 0; i < 10; ++i) {
    threads_.Advance(seconds(2));
    ExpectOnAll("full_disk");
  }
  nodes_.at(2)->disk->FailClientsWith(CHR_OK);
  AwaitHealthOnAll();
}

TEST_F(ClusterHealthTest, AMoveThatCannotProgressShowsOnEveryNode) {
  StartFour();
  const model::PartitionRef partition = CreateOn("t", {NodeId(1), NodeId(2), NodeId(3)});
  nodes_.at(4)->control.Hold(true);  // it cannot open the new replica
  const std::vector<NodeId> target{NodeId(1), NodeId(2), NodeId(4)};
  At(1)
      .on(ShardId(0))
      .topics.ReassignPartitions({{partition.topic, PartitionId(0), target}}, seconds(5), [](const auto&) {});
  threads_.Advance(seconds(4));
  ExpectOnAll("move_stalled");
  nodes_.at(4)->control.Hold(false);
  AwaitHealthOnAll();
}

TEST_F(ClusterHealthTest, ABrokenLinkAndAStuckShardShowOnOtherNodes) {
  StartFour();
  AwaitHealthOnAll();
  network_.Cut(NodeId(3), NodeId(4));
  threads_.Advance(seconds(1));
  EXPECT_THAT(Wrong(2), Contains("broken_link"));
  network_.Heal(NodeId(3), NodeId(4));
  nodes_.at(4)->shards[1]->Hold(true);
  threads_.Advance(seconds(7));
  EXPECT_THAT(Wrong(2), Contains("stuck"));
  nodes_.at(4)->shards[1]->Hold(false);
  AwaitHealthOnAll();
}

TEST_F(ClusterHealthTest, APeerIsReadyAtOnceAfterALossOfTheLinkThatItHasNotNoticed) {
  StartAll();
  AwaitHealthOnAll();
  network_.Flap(NodeId(2), NodeId(3));
  threads_.Run();
  EXPECT_THAT(Wrong(2), IsEmpty());
}

TEST_F(ClusterHealthTest, ANodeThatHasShutDownLeavesTheIsrAtOnce) {
  StartAll();
  CreateOn("t", {NodeId(1), NodeId(2), NodeId(3)});
  threads_.Advance(seconds(20));
  At(3).HandOver(seconds(1), [] {});
  threads_.Run();
  Stop(3);
  threads_.Advance(std::chrono::milliseconds(500));
  EXPECT_EQ(Partitions(2, "t")->front().in_sync.size(), 2u);
  Start(3);
  AwaitHealthOnAll();
}

}  // namespace
}  // namespace chronik::broker
