// SPDX-License-Identifier: Apache-2.0
// Goal: what is wrong with a cluster is named, and a broker that is needed is not called safe to stop. Method: the
// judgement alone, on reports made by hand.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "kernel/admin/health.h"

namespace chronik::admin {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::IsEmpty;

class HealthTest : public testing::Test {
 protected:
  HealthTest() {
    cluster_.self = NodeId(1);
    cluster_.serving = true;
    cluster_.metadata_leader = NodeId(2);
    for (uint64_t id = 1; id <= 3; ++id) {
      cluster_.metadata_voters.emplace_back(id);
      cluster_.members.push_back({NodeId(id), "host", 9092, "", true, true, std::nullopt});
    }
    Add({1, 2, 3}, {1, 2, 3}, 2);
  }
  static std::vector<NodeId> Nodes(const std::vector<uint64_t>& ids) {
    std::vector<NodeId> out;
    for (const uint64_t id : ids) out.emplace_back(id);
    return out;
  }
  model::PartitionReport& Add(const std::vector<uint64_t>& replicas, const std::vector<uint64_t>& in_sync,
                              int32_t min_in_sync) {
    model::PartitionReport& out = partitions_.emplace_back();
    out.topic = "t" + std::to_string(partitions_.size());
    out.partition = PartitionId(0);
    out.replicas = Nodes(replicas);
    out.in_sync = Nodes(in_sync);
    out.leader = {out.replicas.front(), 1};
    out.min_in_sync = min_in_sync;
    return out;
  }
  void Kill(size_t id) { cluster_.members[id - 1].alive = false; }
  std::vector<std::string> Wrong() const { return Kinds(WhatIsWrong(cluster_, partitions_)); }
  std::vector<std::string> NotStop() const { return Kinds(WhyNotStop(cluster_, partitions_)); }
  static std::vector<std::string> Kinds(const std::vector<Reason>& reasons) {
    std::vector<std::string> out;
    for (const Reason& reason : reasons) out.push_back((reason.topic.empty() ? "" : reason.topic + " ") + reason.kind);
    return out;
  }

  model::ClusterReport cluster_;
  std::vector<model::PartitionReport> partitions_;
};

TEST_F(HealthTest, WarningsLeaveTheClusterHealthy) {
  cluster_.default_replication_factor = 3;
  EXPECT_THAT(Warnings(cluster_, partitions_), IsEmpty());
  Add({1}, {1}, 1);
  Add({2}, {2}, 1).topic = "t2";
  cluster_.members[0].maintenance = true;
  cluster_.cluster_version = 1;
  EXPECT_THAT(Kinds(Warnings(cluster_, partitions_)), ElementsAre("upgrade_pending", "maintenance", "t2 few_replicas"));
  EXPECT_THAT(Wrong(), IsEmpty());
  cluster_.default_replication_factor = 4;
  cluster_.upgrade_blocked = "node 2 is down";
  EXPECT_THAT(Kinds(Warnings(cluster_, partitions_)), ElementsAre("maintenance"));
}

TEST_F(HealthTest, AWholeClusterIsHealthyAndSpares) {
  EXPECT_THAT(Wrong(), IsEmpty());
  EXPECT_THAT(NotStop(), IsEmpty());
}

TEST_F(HealthTest, ADeadBrokerIsNamedWithWhatItTakesAlong) {
  Add({3, 1, 2}, {1, 2, 3}, 2);
  Kill(3);
  EXPECT_THAT(Wrong(), ElementsAre("dead_broker", "t1 under_replicated", "t2 leaderless"));
  Kill(2);
  EXPECT_THAT(Wrong(), ElementsAre("dead_broker", "dead_broker", "t1 under_min_isr", "t2 offline"));
}

TEST_F(HealthTest, APeerOfAnotherClusterIsNotTakenForADeadOne) {
  partitions_.clear();
  Kill(3);
  cluster_.members[2].other_cluster = "theirs";
  EXPECT_THAT(Wrong(), ElementsAre("other_cluster"));
}

TEST_F(HealthTest, AFollowerThatLagsLeavesItsPartitionUnderReplicated) {
  partitions_[0].in_sync = Nodes({1, 2});
  EXPECT_THAT(Wrong(), ElementsAre("t1 under_replicated"));
  partitions_[0].in_sync = Nodes({1});
  EXPECT_THAT(Wrong(), ElementsAre("t1 under_min_isr"));
  partitions_[0].in_sync = {};
  EXPECT_THAT(Wrong(), ElementsAre("t1 unknown"));
}

TEST_F(HealthTest, ABrokerWithoutItsClusterSaysSo) {
  cluster_.serving = false;
  cluster_.metadata_leader = NodeId(0);
  EXPECT_THAT(Wrong(), ElementsAre("not_serving", "no_metadata_leader"));
  EXPECT_THAT(NotStop(), ElementsAre("not_serving", "no_metadata_leader"));
}

TEST_F(HealthTest, AStuckShardAndAFailedDiskAreNamed) {
  partitions_[0].stuck = true;
  EXPECT_THAT(Wrong(), ElementsAre("t1 stuck"));
  partitions_[0].stuck = false;
  partitions_[0].local = model::ReplicaReport{};
  partitions_[0].local->failed = true;
  EXPECT_THAT(Wrong(), ElementsAre("t1 failed_disk"));
}

TEST_F(HealthTest, AFullDiskIsNamedBesideALackOfALeader) {
  partitions_[0].local = model::ReplicaReport{};
  partitions_[0].local->disk_full = true;
  EXPECT_THAT(Wrong(), ElementsAre("t1 full_disk"));
  partitions_[0].leader = {};
  EXPECT_THAT(Wrong(), ElementsAre("t1 full_disk", "t1 leaderless"));
  Kill(2);
  Kill(3);
  EXPECT_THAT(Wrong(), Contains("t1 offline"));
}

TEST_F(HealthTest, ALogStoreThatIsLateIsNotTakenForAFullDisk) {
  partitions_[0].local = model::ReplicaReport{};
  partitions_[0].local->writes_refused = true;
  EXPECT_THAT(Wrong(), ElementsAre("t1 refused_writes"));
}

TEST_F(HealthTest, OnlyWorkingMembersWithTheirDataMakeAStopSafe) {
  const model::ClusterReport whole = cluster_;
  for (const auto flaw :
       {&model::MemberReport::other_directory, &model::MemberReport::stuck, &model::MemberReport::ready}) {
    cluster_ = whole;
    cluster_.members[2].*flaw = !(cluster_.members[2].*flaw);
    EXPECT_THAT(Wrong(), testing::Not(IsEmpty()));
    EXPECT_THAT(NotStop(), ElementsAre("metadata_loses_majority", "t1 loses_majority"));
  }
  cluster_ = whole;
  cluster_.metadata_lost_voters = Nodes({3});
  partitions_[0].remote_faults[NodeId(3)] = model::ReplicaFault::kDiskFull;
  EXPECT_THAT(NotStop(), ElementsAre("metadata_loses_majority", "t1 loses_majority"));
}

TEST_F(HealthTest, NoStopIsSafeWhileVotersChangeOrTheMetadataIsNotConfirmed) {
  cluster_.metadata_confirmed = false;
  EXPECT_THAT(NotStop(), ElementsAre("unknown"));
  cluster_.metadata_reconfiguring = true;
  partitions_[0].reconfiguring = true;
  EXPECT_THAT(NotStop(), ElementsAre("reconfiguring", "t1 reconfiguring"));
  EXPECT_THAT(Wrong(), ElementsAre("reconfiguring", "t1 reconfiguring"));
}

TEST_F(HealthTest, ABlockedDecommissionIsNamed) {
  cluster_.drain_blocked = 1;
  EXPECT_THAT(Wrong(), ElementsAre("decommission_blocked"));
}

TEST_F(HealthTest, TheOnlyCopyIsNotSafeToStop) {
  Add({1}, {1}, 1);
  EXPECT_THAT(Wrong(), IsEmpty());
  EXPECT_THAT(NotStop(), ElementsAre("t2 loses_majority"));
}

TEST_F(HealthTest, OneOfTwoCopiesIsNotSafeToStop) {
  Add({2, 1}, {1, 2}, 1);
  EXPECT_THAT(NotStop(), ElementsAre("t2 loses_majority"));
}

TEST_F(HealthTest, WithAnotherBrokerDownOrLaggingItIsNotSafe) {
  Kill(3);
  EXPECT_THAT(NotStop(), ElementsAre("metadata_loses_majority", "t1 loses_majority"));
  cluster_.members[2].alive = true;
  partitions_[0].in_sync = Nodes({1, 2});
  EXPECT_THAT(NotStop(), ElementsAre("t1 loses_majority"));
}

TEST_F(HealthTest, WhileTheVotersOfTheMetadataChangeTheNewOnesHaveToAgreeToo) {
  cluster_.metadata_next_voters = Nodes({1, 4});
  EXPECT_THAT(NotStop(), ElementsAre("metadata_loses_majority"));
  cluster_.metadata_next_voters = Nodes({2, 3});
  EXPECT_THAT(NotStop(), IsEmpty());
}

TEST_F(HealthTest, MinInSyncCountsBeyondTheMajority) {
  partitions_[0].min_in_sync = 3;
  EXPECT_THAT(NotStop(), ElementsAre("t1 below_min_isr"));
}

TEST_F(HealthTest, LearnersCountForMinInSyncOnlyIfTheVotersAreTooFew) {
  partitions_[0].learners = Nodes({2, 3});
  EXPECT_THAT(Wrong(), IsEmpty());
  partitions_[0].in_sync = Nodes({1});
  EXPECT_THAT(Wrong(), ElementsAre("t1 under_min_isr"));
  partitions_[0].learners = Nodes({3});
  partitions_[0].in_sync = Nodes({1, 3});
  EXPECT_THAT(Wrong(), ElementsAre("t1 under_min_isr"));
}

TEST_F(HealthTest, PartitionsElsewhereAreNoReasonAndUnknownOnesHereAre) {
  Add({2, 3}, {2}, 2);
  EXPECT_THAT(NotStop(), IsEmpty());
  partitions_[0].in_sync = {};
  EXPECT_THAT(NotStop(), ElementsAre("t1 unknown"));
}

// Until the move has ended, the old replicas have the data and decide together with the new ones.
TEST_F(HealthTest, WhoHoldsAPartitionThatMovesAwayIsNotSafeToStop) {
  model::PartitionReport& moving = Add({2}, {1}, 1);
  moving.previous = Nodes({1});
  moving.leader.leader = NodeId(1);
  EXPECT_THAT(NotStop(), ElementsAre("t2 loses_majority"));
  moving.in_sync = Nodes({1, 2});
  EXPECT_THAT(NotStop(), ElementsAre("t2 loses_majority"));
  moving.replicas = Nodes({2, 3, 4});
  moving.previous = Nodes({1, 2, 3});
  moving.in_sync = Nodes({1, 2, 3});
  EXPECT_THAT(NotStop(), IsEmpty()) << "two of the old and two of the new ones are left";
  Kill(3);
  EXPECT_THAT(NotStop(), Contains("t2 loses_majority"));
}

TEST_F(HealthTest, APartitionWhoseOldReplicasDiedWhileItMovedIsOffline) {
  model::PartitionReport& moving = Add({2}, {3}, 1);
  moving.previous = Nodes({3});
  moving.leader.leader = NodeId(3);
  EXPECT_THAT(Wrong(), IsEmpty());
  Kill(3);
  EXPECT_THAT(Wrong(), Contains("t2 offline"));
}

TEST_F(HealthTest, TheOthersHaveToReachEachOtherAndToWrite) {
  cluster_.members[1].unreachable = {NodeId(3)};
  EXPECT_STREQ(WhyNotStop(cluster_, partitions_).at(1).kind, "loses_majority");
  cluster_.members[1].unreachable.clear();
  cluster_.members[1].store_works = false;
  EXPECT_STREQ(WhyNotStop(cluster_, partitions_).at(0).kind, "metadata_loses_majority");
}

TEST_F(HealthTest, TheLastReaderOfATierStaysUnlessItCannotReadEither) {
  partitions_[0].local.emplace();
  for (const uint64_t node : {2, 3}) partitions_[0].remote_faults[NodeId(node)] = model::ReplicaFault::kUnreadableTier;
  EXPECT_STREQ(WhyNotStop(cluster_, partitions_).at(0).kind, "loses_tier");
  partitions_[0].local->tier_unreadable = true;
  EXPECT_THAT(WhyNotStop(cluster_, partitions_), IsEmpty());
}

TEST_F(HealthTest, AFindingOfALaterReleaseIsNotHealthyAndStaysText) {
  cluster_.members[1].findings = {{"novel", "\x1b"}};
  EXPECT_EQ(WhatIsWrong(cluster_, partitions_).at(0).message, "node 2: \\x1b");
}

TEST_F(HealthTest, ARackThatHoldsAMajorityIsNamed) {
  for (model::MemberReport& member : cluster_.members) member.rack = std::to_string(member.id.value);
  EXPECT_THAT(Warnings(cluster_, partitions_), IsEmpty());
  cluster_.members[1].rack = "1";
  EXPECT_EQ(Warnings(cluster_, partitions_).at(0).message,
            "the loss of rack 1 would stop the metadata and 1 partitions");
}

}  // namespace
}  // namespace chronik::admin
