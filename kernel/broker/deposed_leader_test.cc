// SPDX-License-Identifier: Apache-2.0
// Goal: a leader that may have a successor tells no end offset and no committed offset, and full disks do not stop
// these reads. Method: whole brokers over stores and a network to order, on one virtual clock.
#include "kernel/broker/test_cluster.h"
#include "kernel/coordinator/group_host.h"

namespace chronik::broker {
namespace {

class DeposedLeaderTest : public ClusterTest {
 protected:
  // Node 1 leads the topic and the group's partition, and both have the offset 1.
  void Fill(const std::vector<NodeId>& replicas) {
    StartAll();
    CreateOn(coordinator::kOffsetsTopic, replicas, {{"min.insync.replicas", "1"}});
    partition_ = CreateOn("t", replicas, {{"min.insync.replicas", "1"}});
    ASSERT_FALSE(Produce(1, partition_, "value").error);
    Until([this] { return Commit() == groups::GroupError::kNone; });
  }
  groups::Response AskGroup(const groups::Request& request) {
    std::optional<groups::Response> response;
    At(1).on(ShardId(0)).groups.AskGroup("g", request, [&](groups::Response said) { response = std::move(said); });
    Until([&] { return response.has_value(); });
    return *response;
  }
  groups::GroupError Commit() {
    groups::OffsetCommit commit;
    commit.group = "g";
    commit.topics = {{"t", {{0, 1, -1, ""}}, partition_.topic}};
    return std::get<groups::OffsetCommitReply>(AskGroup(commit)).partitions.at(0).error;
  }
  groups::OffsetFetchReply Committed() {
    groups::OffsetFetch fetch;
    fetch.group = "g";
    return std::get<groups::OffsetFetchReply>(AskGroup(fetch));
  }
  model::ListOffsetOutcome End() {
    std::optional<model::ListOffsetOutcome> outcome;
    At(1).on(ShardId(0)).data.ListOffsets({{partition_, model::kLatestTimestamp}}, [&](auto all) { outcome = all[0]; });
    Until([&] { return outcome.has_value(); });
    return *outcome;
  }
  void ExpectReadsOnFullDisks() {
    for (auto& [id, node] : nodes_) node->disk->FailClientsWith(CHR_E_NO_SPACE);
    ASSERT_TRUE(Produce(1, partition_, "no space").error);
    ASSERT_NE(Commit(), groups::GroupError::kNone);
    Until([this] {
      const uint64_t leader = Leader(1, "t", 0);
      return leader != 0 && (leader == 1 || Transfer(1, "t", 0, 1).ok()) && End().offset == Offset(1);
    });
  }

  model::PartitionRef partition_;
};

TEST_F(DeposedLeaderTest, APartitionedLeaderTellsNoEndOffset) {
  Fill({NodeId(1), NodeId(2), NodeId(3)});
  EXPECT_EQ(End().offset, Offset(1));
  CutOff(1);
  EXPECT_EQ(End().error.value_or(Error{}).code, ErrorCode::kNotLeader);
  Reconnect(1);
}

TEST_F(DeposedLeaderTest, APartitionedCoordinatorTellsNoCommittedOffset) {
  Fill({NodeId(1), NodeId(2), NodeId(3)});
  EXPECT_EQ(Committed().partitions.at(0).offset, 1);
  CutOff(1);
  EXPECT_EQ(Committed().error, groups::GroupError::kNotCoordinator);
  Reconnect(1);
}

TEST_F(DeposedLeaderTest, ThreeReplicasTellTheEndOffsetOnFullDisks) {
  Fill({NodeId(1), NodeId(2), NodeId(3)});
  ExpectReadsOnFullDisks();
}

TEST_F(DeposedLeaderTest, ASoleReplicaTellsTheEndOffsetOnAFullDisk) {
  Fill({NodeId(1)});
  ExpectReadsOnFullDisks();
}

}  // namespace
}  // namespace chronik::broker
