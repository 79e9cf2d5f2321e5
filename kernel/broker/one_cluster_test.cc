// SPDX-License-Identifier: Apache-2.0
// Goal: a node with data and its empty peers end in one cluster; if they do not, neither cluster touches the other's
// logs, and every node says so. Method: as in cluster_test.cc.
#include <gmock/gmock.h>

#include "kernel/broker/test_cluster.h"

namespace chronik::broker {
namespace {

class OneClusterTest : public ClusterTest {
 protected:
  // Leaves node 1 stopped, with a record in the topic "old".
  void RunNodeOneAlone() {
    in_cluster_ = false;
    Start(1);
    ASSERT_FALSE(CreateTopic(1, "old", 1, {}, 1));
    ASSERT_FALSE(Produce(1, Ref(1, "old", 0), "the only copy").error);
    cluster_id_ = IdAt(1);
    Stop(1);
    in_cluster_ = true;
  }

  std::string IdAt(uint64_t id) { return At(id).on(ShardId(0)).cluster.image()->cluster_id(); }

  std::string OtherClusterSeenBy(uint64_t id, uint64_t of) {
    std::optional<model::ClusterReport> report;
    At(id).admin().DescribeCluster([&](model::ClusterReport said) { report = std::move(said); });
    Until([&] { return report.has_value(); });
    return report->members.at(of - 1).other_cluster;
  }

  void ExpectOldRecord() {
    Until([this] { return Started(1) && Leader(1, "old", 0) == 1; });
    EXPECT_EQ(IdAt(1), cluster_id_);
    EXPECT_EQ(Fetch(1, Ref(1, "old", 0), Offset(0)).high_watermark, Offset(1));
  }

  std::string cluster_id_;
};

TEST_F(OneClusterTest, EmptyNodesWaitForTheNodeWithData) {
  bootstrap_grace_ = std::chrono::seconds(30);
  RunNodeOneAlone();
  Start(2);
  Start(3);
  threads_.Advance(std::chrono::seconds(29));
  EXPECT_FALSE(nodes_.at(2)->life.generation);
  Start(1);
  Until([this] { return Started(2) && Started(3); });
  EXPECT_EQ(IdAt(2), cluster_id_);
  EXPECT_EQ(IdAt(3), cluster_id_);
  ExpectOldRecord();
}

TEST_F(OneClusterTest, AMajorityFoundsOnceTheGracePeriodIsOver) {
  bootstrap_grace_ = std::chrono::seconds(30);
  Start(2);
  Start(3);
  Until([this] { return Started(2) && Started(3); }, std::chrono::seconds(32));
}

// The request arrives after each number of steps of the old node's start in turn.
TEST_F(OneClusterTest, ANodeThatIsAdmittedWhileTheOldOneStartsServes) {
  for (int steps = 0; steps < 12; ++steps) {
    SCOPED_TRACE(steps);
    RunNodeOneAlone();
    Start(2);
    nodes_.at(1)->disk_thread.Hold(true);
    Start(1);
    for (int i = 0; i < steps; ++i) {
      nodes_.at(1)->disk_thread.Hold(false);
      threads_.RunOne();
      nodes_.at(1)->disk_thread.Hold(true);
      threads_.Run();
    }
    threads_.Advance(std::chrono::milliseconds(300));
    nodes_.at(1)->disk_thread.Hold(false);
    Until([this] { return Started(1) && Started(2); });
    for (const uint64_t id : {1, 2}) {
      Stop(id);
      nodes_.at(id)->NewDisk();
    }
  }
}

TEST_F(OneClusterTest, ASecondClusterThatIsBeingFoundedDoesNotReachTheOldLog) {
  RunNodeOneAlone();
  nodes_.at(1)->life.cluster_id.clear();  // as release 0.1.0 left it
  for (const uint64_t id : {2, 3}) nodes_.at(id)->disk_thread.Hold(true);
  Start(2);
  Start(3);
  Until([this] { return nodes_.at(2)->life.generation && nodes_.at(3)->life.generation; });
  Start(1);
  threads_.Advance(std::chrono::seconds(1));
  for (const uint64_t id : {2, 3}) nodes_.at(id)->disk_thread.Hold(false);
  Until([this] { return Started(2) && Started(3); });
  threads_.Advance(std::chrono::seconds(10));
  ExpectOldRecord();
  EXPECT_EQ(At(1).replica(kMetaGroup)->soft_state().leader, ReplicaId(NodeId(1), 0));
  EXPECT_EQ(OtherClusterSeenBy(1, 2), IdAt(2));
  EXPECT_EQ(OtherClusterSeenBy(3, 1), cluster_id_);

  for (const uint64_t id : {2, 3}) Stop(id);  // the way out that the message names
  for (const uint64_t id : {2, 3}) {
    nodes_.at(id)->NewDisk();
    Start(id);
  }
  Until([this] { return Started(2) && Started(3); });
  EXPECT_EQ(IdAt(3), cluster_id_);
  EXPECT_EQ(OtherClusterSeenBy(1, 2), "");
}

TEST_F(OneClusterTest, AMemberThatIsStillLoadingDoesNotLetWipedFoundersFoundAgain) {
  StartAll();
  for (const uint64_t id : {1, 2, 3}) Stop(id);
  nodes_.at(1)->life.cluster_id.clear();
  nodes_.at(1)->control.Hold(true);
  for (const uint64_t id : {2, 3}) nodes_.at(id)->NewDisk();
  for (const uint64_t id : {1, 2, 3}) Start(id);
  threads_.Advance(std::chrono::seconds(10));
  nodes_.at(1)->control.Hold(false);
  EXPECT_FALSE(nodes_.at(2)->life.generation);
  EXPECT_FALSE(nodes_.at(3)->life.generation);
}

TEST_F(OneClusterTest, AFounderThatNeverVotedJoinsTheClusterThatItFindsAfterARestart) {
  RunNodeOneAlone();
  nodes_.at(3)->control.Hold(true);
  Start(2);
  Start(3);
  Until([this] { return nodes_.at(2)->life.generation.has_value(); });
  Stop(2);
  nodes_.at(3)->control.Hold(false);
  threads_.Run();
  Stop(3);
  for (const uint64_t id : {1, 2, 3}) Start(id);
  Until([this] { return Started(2) && Started(3); });
  EXPECT_EQ(IdAt(2), cluster_id_);
}

}  // namespace
}  // namespace chronik::broker
