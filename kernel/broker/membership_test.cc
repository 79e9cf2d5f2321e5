// SPDX-License-Identifier: Apache-2.0
// Goal: who takes part may change: a broker that lost its disk comes back as another life and cannot undo what was
// acknowledged, a fourth one joins, one that leaves loses nothing. Method: as in cluster_test.cc.
#include <gmock/gmock.h>

#include "kernel/broker/test_cluster.h"

namespace chronik::broker {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;

constexpr ShardId kHome(0);

class MembershipTest : public ClusterTest {
 protected:
  // Of the topic's only partition; nullopt: it is under way. No replicas: it is called off.
  std::optional<Error> Move(const std::string& topic, const std::vector<NodeId>& replicas, uint64_t at = 1) {
    model::PartitionMove move{At(at).on(kHome).cluster.image()->FindTopic(topic)->id, PartitionId(0), std::nullopt};
    if (!replicas.empty()) move.replicas = replicas;
    std::optional<std::vector<std::optional<Error>>> outcome;
    At(at).on(kHome).topics.ReassignPartitions({move}, seconds(5),
                                               [&](auto outcomes) { outcome = std::move(outcomes); });
    Until([&] { return outcome.has_value(); });
    return outcome->front();
  }
  bool Moving(uint64_t at, const std::string& topic) {
    return At(at).on(kHome).cluster.image()->FindTopic(topic)->partitions[0].moving();
  }
};

// A voter that lost its disk has forgotten what it acknowledged. Were it taken for the one that it was, it and the node
// that was away would elect a leader without what was acknowledged meanwhile.
TEST_F(MembershipTest, WhoLostItsDiskCannotHelpToElectALeaderThatLacksWhatItAcknowledged) {
  StartAll();
  ASSERT_FALSE(CreateTopic(1, "t", 1));
  const model::PartitionRef partition = Ref(1, "t", 0);
  const uint64_t leader = Leader(1, "t", 0);
  const uint64_t away = leader % 3 + 1;
  const uint64_t loses = away % 3 + 1;
  Stop(away);
  for (int i = 0; i < 5; ++i) ASSERT_FALSE(Produce(leader, partition, "acked by two").error);
  Stop(loses);
  Stop(leader);
  nodes_.at(loses)->NewDisk();
  Start(loses);
  Start(away);
  threads_.Advance(seconds(30));
  EXPECT_FALSE(Started(away)) << "nobody may lead: who is there lacks acknowledged entries";
  EXPECT_FALSE(Started(loses));
  Start(leader);
  Until([&] { return Started(loses) && Leader(leader, "t", 0) != 0; });
  const uint64_t next = Leader(leader, "t", 0);
  Until([&] { return Fetch(next, partition, Offset(0)).high_watermark == Offset(5); });
}

TEST_F(MembershipTest, ABrokerThatIsReadyCountsForOneThatHasNotHeardOfItYet) {
  StartAll();
  for (const uint64_t other : {1, 2}) network_.Cut(NodeId(3), NodeId(other));
  Start(4);
  Until([this] { return Started(4); });
  for (const uint64_t other : {1, 2}) network_.Heal(NodeId(3), NodeId(other));
  EXPECT_FALSE(CreateTopic(3, "t", 1, {}, 4));
}

// Else it took part as a founder, and the cluster knew it as a life that nobody is.
TEST_F(MembershipTest, AFounderWhoseQuestionIsStillOpenWaitsForTheAnswer) {
  Start(4);
  nodes_.at(4)->shards[0]->Hold(true);  // nobody founds without a word of it
  for (uint64_t id = 1; id <= 3; ++id) Start(id);
  threads_.Advance(milliseconds(410));  // just after it has asked all
  nodes_.at(3)->shards[0]->Hold(true);
  nodes_.at(4)->shards[0]->Hold(false);
  threads_.Advance(seconds(1));  // the other two found, and are asked by the third what they are
  EXPECT_TRUE(Started(1));
  nodes_.at(3)->shards[0]->Hold(false);
  Until([this] { return Started(3); });
}

// After `cluster rejoin --keep-logs` the node knows the cluster version, and so stamps before it has a generation.
TEST_F(MembershipTest, ANodeThatRejoinsWithItsLogsKeepsItsStampsAndSinkEpoch) {
  StartAll();
  Stop(3);
  Until([this] { return !CreateTopic(1, "t", 1, {}, 1); });
  model::Life& stored = nodes_.at(3)->life;
  stored = {.incarnation = ++Node::incarnations,
            .generation = std::nullopt,
            .founders = {},
            .established = true,
            .cluster_id = stored.cluster_id,
            .cluster_version = stored.cluster_version,
            .sink_epoch = 7};
  adjust_ = [&stored](model::Settings&, BrokerNode::Environment& environment) {
    environment.remember = [&stored](const model::Life& life) {
      EXPECT_GE(life.stamps.own.count, stored.stamps.own.count) << "a stop now would make it an old copy";
      stored = life;
      return Status();
    };
  };
  Start(3);
  Until([this] { return Started(3); });
  EXPECT_EQ(stored.generation, 1U);
  EXPECT_EQ(stored.sink_epoch, 7U);
  Stop(3);
  Start(3);
  Until([this] { return Started(3); });
}

TEST_F(MembershipTest, WhoLostItsDiskComesBackAsAnotherLifeAndHasEverythingAgain) {
  StartAll();
  ASSERT_FALSE(CreateTopic(1, "t", 3));
  for (int32_t p = 0; p < 3; ++p) {
    for (int i = 0; i < 5; ++i) ASSERT_FALSE(Produce(Leader(1, "t", p), Ref(1, "t", p), "value").error);
  }
  Stop(3);
  nodes_.at(3)->NewDisk();
  Start(3);
  Until([this] { return Started(3); });
  EXPECT_EQ(nodes_.at(3)->life.generation, 1u);
  EXPECT_TRUE(nodes_.at(3)->life.established);
  EXPECT_EQ(At(1).on(kHome).cluster.image()->ReplicaOf(NodeId(3)), ReplicaId(NodeId(3), 1));
  threads_.Advance(seconds(3));  // until then its former life counts as in sync
  for (int32_t p = 0; p < 3; ++p)
    Until([&] { return At(1).on(kHome).cluster.in_sync(Ref(1, "t", p).group).size() == 3; }, seconds(60));
  // It counts again: with one of the others gone, it is needed for every majority, and may lead.
  Stop(1);
  for (int32_t p = 0; p < 3; ++p) {
    Until([&] { return Leader(2, "t", p) > 1; });
    const uint64_t leader = Leader(2, "t", p);
    Until([&] { return Fetch(leader, Ref(2, "t", p), Offset(0)).high_watermark == Offset(5); });
    EXPECT_FALSE(Produce(leader, Ref(2, "t", p), "after").error);
  }
  ASSERT_FALSE(CreateTopic(3, "later", 3));
  Start(1);
  Until([this] { return Started(1); });
  // And a life is kept over a restart.
  Stop(3);
  Start(3);
  Until([this] { return Started(3); });
  EXPECT_EQ(nodes_.at(3)->life.generation, 1u);
}

TEST_F(MembershipTest, ALogThatIsGoneUnderAKnownIdentityIsNotTakenForAnEmptyOne) {
  StartAll();
  Stop(3);
  const model::Life life = nodes_.at(3)->life;
  nodes_.at(3)->NewDisk();
  nodes_.at(3)->life = life;
  Start(3);
  threads_.Advance(seconds(1));
  ASSERT_TRUE(nodes_.at(3)->started && !nodes_.at(3)->started->ok());
  EXPECT_THAT(nodes_.at(3)->started->error().message, HasSubstr("remove identity.json"));
}

TEST_F(MembershipTest, AnOldDiskThatComesBackAfterItWasReplacedIsRefused) {
  StartAll();
  Stop(3);
  auto disk = std::make_unique<log::TestLogStore>(nodes_.at(3)->disk_thread);
  std::swap(disk, nodes_.at(3)->disk);
  const model::Life life = std::exchange(nodes_.at(3)->life, {99, std::nullopt, {}, false});
  Start(3);
  Until([this] { return Started(3); });
  Stop(3);
  std::swap(disk, nodes_.at(3)->disk);
  nodes_.at(3)->life = life;
  Start(3);
  threads_.Advance(seconds(61));
  EXPECT_FALSE(Started(3));
  EXPECT_THAT(network_.last_refusal, HasSubstr("taken the place"));
}

// It has lost what was in the part of the log that is cut off.
TEST_F(MembershipTest, AReplicaWithoutItsCheckpointSaysSoAndIsWholeAgainOnceItWasAway) {
  StartAll();
  ASSERT_FALSE(CreateTopic(1, "t", 1));
  const model::PartitionRef partition = Ref(1, "t", 0);
  const uint64_t leader = Leader(1, "t", 0);
  const uint64_t loses = leader == 3 ? 2 : 3;
  const log::TestLogStore& disk = *nodes_.at(loses)->disk;
  ASSERT_FALSE(Produce(leader, partition, "value").error);
  ASSERT_FALSE(DeleteRecords(leader, partition, model::kAllRecords).error);
  Until([&] { return disk.first_index(partition.group.value) > 1; });
  Stop(loses);
  nodes_.at(loses)->disk->DamageCheckpoint(partition.group.value);
  Start(loses);
  Until([&] { return Started(loses); });
  Until([&] {
    const auto local = Partitions(loses, "t")->at(0).local;
    return local && local->failed;
  });
  EXPECT_FALSE(Move("t", {NodeId(leader), NodeId(6 - leader - loses)}));
  Until([&] { return !disk.Holds(partition.group.value); });
  EXPECT_FALSE(Move("t", {NodeId(1), NodeId(2), NodeId(3)}));
  Until([&] { return At(1).on(kHome).cluster.in_sync(partition.group).size() == 3; });
  EXPECT_FALSE(Partitions(loses, "t")->at(0).local->failed);
}

TEST_F(MembershipTest, ANodeThatIsAloneServesTheOthersWhenOnePartitionCannotBeOpened) {
  in_cluster_ = false;
  Start(1);
  for (const char* topic : {"damaged", "sound"}) {
    ASSERT_FALSE(CreateTopic(1, topic, 1, {}, 1));
    ASSERT_FALSE(Produce(1, Ref(1, topic, 0), "value").error);
  }
  const model::PartitionRef damaged = Ref(1, "damaged", 0);
  ASSERT_FALSE(DeleteRecords(1, damaged, model::kAllRecords).error);
  Until([&] { return nodes_.at(1)->disk->first_index(damaged.group.value) > 1; });
  Stop(1);
  nodes_.at(1)->disk->DamageCheckpoint(damaged.group.value);
  Start(1);
  ASSERT_TRUE(Started(1));
  EXPECT_EQ(Fetch(1, Ref(1, "sound", 0), Offset(0)).high_watermark, Offset(1));
  EXPECT_TRUE(Partitions(1, "damaged")->at(0).local->failed);
}

TEST_F(MembershipTest, WhoGreetsAndCannotBeReachedIsNotLookedForForEver) {
  StartAll();
  cluster::Hello hello;
  hello.rpc_address = "nobody:1";
  const std::vector<uint8_t> bytes = cluster::EncodeHello(hello);
  const chr_transport_sink& sink = *At(1).links()->sink();
  const chr_str greeting{reinterpret_cast<const char*>(bytes.data()), bytes.size()};
  ASSERT_EQ(sink.on_hello(sink.ctx, 99, {"", 0}, greeting, nullptr), CHR_OK);
  threads_.Advance(seconds(50));
  EXPECT_FALSE(network_.forgotten.contains({NodeId(1), NodeId(99)})) << "it may be about to join";
  threads_.Advance(seconds(15));
  EXPECT_TRUE(network_.forgotten.contains({NodeId(1), NodeId(99)}));
}

TEST_F(MembershipTest, AFourthNodeJoinsLearnsTheMetadataAndTakesPartInNewTopics) {
  StartAll();
  ASSERT_FALSE(CreateTopic(1, "before", 3));
  Start(4);
  Until([this] { return Started(4); });
  EXPECT_NE(At(4).on(kHome).cluster.image()->FindTopic("before"), nullptr);
  EXPECT_EQ(At(1).on(kHome).cluster.image()->broker_count(), 4u);
  EXPECT_EQ(At(1).on(kHome).cluster.image()->metadata_voters().size(), 3u) << "four voters are no better than three";
  ASSERT_FALSE(CreateTopic(4, "after", 8));
  threads_.Advance(seconds(1));
  std::map<uint64_t, int> led;
  for (int32_t p = 0; p < 8; ++p) {
    ++led[Leader(1, "after", p)];
    EXPECT_FALSE(Produce(Leader(1, "after", p), Ref(1, "after", p), "value").error) << p;
  }
  EXPECT_EQ(led[4], 2) << "it leads its share";
  Stop(4);
  threads_.Advance(seconds(2));
  Start(4);
  Until([this] { return Started(4); });
}

TEST_F(MembershipTest, ADecommissionedBrokerGivesAllItHasToOthersWhileItIsServed) {
  StartAll();
  Start(4);
  Until([this] { return Started(4); });
  ASSERT_FALSE(CreateTopic(1, "t", 8));
  ASSERT_FALSE(CreateTopic(1, "one-replica", 4, {}, 1));
  std::map<std::pair<std::string, int32_t>, int64_t> ends;
  const auto produce = [&](uint64_t at) {
    for (const auto& [topic, count] : {std::pair<std::string, int32_t>("t", 8), {"one-replica", 4}}) {
      for (int32_t p = 0; p < count; ++p) {
        const uint64_t leader = Leader(at, topic, p);
        if (leader == 0 || Produce(leader, Ref(at, topic, p), "value", seconds(2)).error) continue;
        ++ends[{topic, p}];
      }
    }
  };
  produce(1);
  std::optional<Status> refused;
  Command(At(2), &controller::Decommissioner::SetLeaving, NodeId(9), true, seconds(5),
          [&](Status status) { refused = std::move(status); });
  Until([&] { return refused.has_value(); });
  EXPECT_FALSE(refused->ok());
  std::optional<Status> decided;
  Command(At(2), &controller::Decommissioner::SetLeaving, NodeId(1), true, seconds(5),
          [&](Status status) { decided = std::move(status); });
  Until([&] { return decided.has_value(); });
  ASSERT_TRUE(decided->ok()) << decided->error();
  for (int round = 0; round < 60 && At(2).on(kHome).cluster.image()->FindBroker(NodeId(1)) != nullptr; ++round) {
    produce(2);
    threads_.Advance(milliseconds(500));
  }
  ASSERT_EQ(At(2).on(kHome).cluster.image()->FindBroker(NodeId(1)), nullptr) << "it is retired";
  EXPECT_EQ(At(2).on(kHome).cluster.image()->metadata_voters(), (std::vector<NodeId>{NodeId(2), NodeId(3), NodeId(4)}));
  EXPECT_EQ(At(1).partition_count(ShardId(0)) + At(1).partition_count(ShardId(1)), 0u);
  Stop(1);
  threads_.Advance(seconds(3));
  for (const auto& [partition, end] : ends) {
    const uint64_t leader = Leader(2, partition.first, partition.second);
    ASSERT_GT(leader, 1u) << partition.first << partition.second;
    const model::FetchOutcome all = Fetch(leader, Ref(2, partition.first, partition.second), Offset(0));
    EXPECT_GE(all.high_watermark, Offset(end)) << partition.first << partition.second;
    EXPECT_GT(end, 1) << "it was served while it moved";
  }
  Start(1);
  threads_.Advance(seconds(61));
  EXPECT_FALSE(Started(1));
  EXPECT_THAT(network_.last_refusal, HasSubstr("decommissioned"));
}

TEST_F(MembershipTest, AVoterOfTheMetadataLeavesThoughTheNextInLineIsDead) {
  StartAll();
  for (const uint64_t id : {4, 5}) {
    Start(id);
    Until([&] { return Started(id); });
  }
  Stop(4);
  threads_.Advance(seconds(3));
  Command(At(1), &controller::Decommissioner::SetLeaving, NodeId(3), true, seconds(5),
          [](const Status& status) { EXPECT_TRUE(status.ok()); });
  Until([this] { return At(1).on(kHome).cluster.image()->FindBroker(NodeId(3)) == nullptr; });
  EXPECT_EQ(At(1).on(kHome).cluster.image()->metadata_voters(), (std::vector<NodeId>{NodeId(1), NodeId(2), NodeId(5)}));
}

TEST_F(MembershipTest, TheOnlyVoterOfTheMetadataLeavesAClusterOfTwo) {
  StartAll();
  for (const uint64_t id : {3, 2}) {
    Command(At(1), &controller::Decommissioner::SetLeaving, NodeId(id), true, seconds(5),
            [](const Status& status) { EXPECT_TRUE(status.ok()); });
    Until([&] { return At(1).on(kHome).cluster.image()->FindBroker(NodeId(id)) == nullptr; });
    Stop(id);
  }
  Start(4);
  Until([this] { return Started(4); });
  ASSERT_EQ(At(4).on(kHome).cluster.image()->metadata_voters(), std::vector{NodeId(1)});
  Command(At(4), &controller::Decommissioner::SetLeaving, NodeId(1), true, seconds(5),
          [](const Status& status) { EXPECT_TRUE(status.ok()); });
  Until([this] { return At(4).on(kHome).cluster.image()->FindBroker(NodeId(1)) == nullptr; });
  Stop(1);
  threads_.Advance(seconds(3));
  EXPECT_FALSE(CreateTopic(4, "t", 1, {}, 1));
}

TEST_F(MembershipTest, ADecommissionedBrokerThatNobodyNamedIsNotLookedForAnyMore) {
  StartAll();
  Start(4);
  Until([this] { return Started(4); });
  Command(At(2), &controller::Decommissioner::SetLeaving, NodeId(4), true, seconds(5),
          [](const Status& status) { EXPECT_TRUE(status.ok()); });
  Until([this] { return At(2).on(kHome).cluster.image()->FindBroker(NodeId(4)) == nullptr; });
  Stop(4);
  for (const uint64_t node : {1, 2, 3}) Until([&] { return network_.forgotten.contains({NodeId(node), NodeId(4)}); });
}

TEST_F(MembershipTest, ALateJoinRequestDoesNotRegisterADecommissionedBrokerAgain) {
  StartAll();
  const auto registered = [this] { return At(2).on(kHome).cluster.image()->FindBroker(NodeId(4)) != nullptr; };
  Start(4);
  Until([this] { return Started(4); });
  Command(At(2), &controller::Decommissioner::SetLeaving, NodeId(4), true, seconds(5),
          [](const Status& status) { EXPECT_TRUE(status.ok()); });
  Until([&] { return !registered(); });
  Stop(4);
  model::Life& life = nodes_.at(4)->life;
  life = {life.incarnation, std::nullopt, {}, false};  // as when it first asked
  Start(4);
  threads_.Advance(seconds(10));
  EXPECT_TRUE(At(4).on(kHome).cluster.image()->Brokers().empty());
  EXPECT_FALSE(registered());
}

// A leader that has lost its majority appends the first join, and answers it when the second process has asked, too.
// Without a leader the first join waits, and must be dropped.
TEST_F(MembershipTest, TheJoinOfALostDataDirectoryDoesNotConfuseItsSuccessor) {
  StartAll();
  ASSERT_TRUE(At(1).replica(kMetaGroup)->is_ready());
  for (const uint64_t node : {4, 5}) {
    for (const uint64_t voter : {2, 3}) Stop(voter);
    if (node == 5) Until([this] { return !At(1).replica(kMetaGroup)->is_ready(); });
    Start(node);
    threads_.Advance(milliseconds(300));
    Stop(node);
    nodes_.at(node)->NewDisk();
    Start(node);
    threads_.Advance(milliseconds(300));
    for (const uint64_t voter : {2, 3}) Start(voter);
    Until([&] { return Started(2) && Started(3) && Started(node); });
    EXPECT_EQ(nodes_.at(node)->life.generation, node == 4 ? 2U : 1U);
  }
}

// The partition's leader hears of the second move late, and says meanwhile that the first has ended.
TEST_F(MembershipTest, TheEndOfAMoveIsNotTakenForTheEndOfTheNext) {
  StartAll();
  for (int round = 0; round < 10; ++round) {
    SCOPED_TRACE(round);
    const std::string topic = "t" + std::to_string(round);
    ASSERT_FALSE(CreateTopic(1, topic, 1, {}, 1));
    const uint64_t first = Leader(1, topic, 0);
    const uint64_t second = first % 3 + 1;
    const uint64_t third = second % 3 + 1;
    ASSERT_FALSE(Produce(first, Ref(1, topic, 0), "value").error);
    ASSERT_FALSE(Move(topic, {NodeId(second)}));
    Until([&] { return Leader(1, topic, 0) == second; });
    nodes_.at(second)->control.Hold(true);
    ASSERT_FALSE(Move(topic, {NodeId(third)}));
    threads_.Advance(milliseconds(100 * round));
    nodes_.at(second)->control.Hold(false);
    Until([&] { return Leader(1, topic, 0) == third; });
    EXPECT_EQ(Fetch(third, Ref(1, topic, 0), Offset(0)).high_watermark, Offset(1));
  }
}

TEST_F(MembershipTest, AReplicaThatMovedAwayAndBackAtOnceIsOpenedAgain) {
  StartAll();
  Start(4);
  Until([this] { return Started(4); });
  ASSERT_FALSE(CreateTopic(1, "t", 1));
  ASSERT_FALSE(Produce(Leader(1, "t", 0), Ref(1, "t", 0), "value").error);
  const auto moved = [&] { return !At(1).on(kHome).cluster.image()->FindTopic("t")->partitions[0].moving(); };
  const auto held_by_four = [&] { return At(4).partition_count(ShardId(0)) + At(4).partition_count(ShardId(1)); };
  ASSERT_FALSE(Move("t", {NodeId(1), NodeId(2), NodeId(4)}));
  Until(moved);
  nodes_.at(4)->disk_thread.Hold(true);  // what it drops takes time
  ASSERT_FALSE(Move("t", {NodeId(1), NodeId(2), NodeId(3)}));
  Until(moved);
  ASSERT_FALSE(Move("t", {NodeId(1), NodeId(2), NodeId(4)}));
  threads_.Advance(seconds(1));
  nodes_.at(4)->disk_thread.Hold(false);
  Until(moved, seconds(60));
  EXPECT_EQ(held_by_four(), 1u);
  EXPECT_FALSE(Produce(Leader(1, "t", 0), Ref(1, "t", 0), "again").error);
}

TEST_F(MembershipTest, WhoHoldsAPartitionThatMovesAwaySaysHowItIs) {
  StartAll();
  ASSERT_FALSE(CreateTopic(1, "t", 1, {}, 1));
  const uint64_t from = Leader(1, "t", 0);
  const uint64_t to = from % 3 + 1;
  nodes_.at(to)->control.Hold(true);  // the move cannot end
  ASSERT_FALSE(Move("t", {NodeId(to)}));
  const auto moving = Partitions(from, "t");
  ASSERT_TRUE(moving.ok());
  EXPECT_EQ(moving->at(0).replicas, std::vector{NodeId(to)});
  EXPECT_EQ(moving->at(0).previous, std::vector{NodeId(from)});
  ASSERT_TRUE(moving->at(0).local);
  EXPECT_EQ(moving->at(0).local->role, raft::Role::kLeader);
  nodes_.at(to)->control.Hold(false);
  Until([&] { return Partitions(1, "t")->at(0).previous.empty(); });
}

TEST_F(MembershipTest, TheLagOfAReplicaThatWasReplacedIsNoLongerExported) {
  StartAll();
  Start(4);
  Until([this] { return Started(4); });
  ASSERT_FALSE(CreateTopic(1, "t", 1, {}, 3));
  threads_.Advance(seconds(2));
  const uint64_t leader = Leader(1, "t", 0);
  const std::vector<NodeId> before = At(1).on(kHome).cluster.image()->FindTopic("t")->partitions[0].replicas;
  std::vector<NodeId> replicas = before;
  const auto replaced = std::find_if(replicas.begin(), replicas.end(), [&](NodeId n) { return n.value != leader; });
  const uint64_t gone = replaced->value;
  for (uint64_t id = 1; id <= 4; ++id) {
    if (std::find(before.begin(), before.end(), NodeId(id)) == before.end()) *replaced = NodeId(id);
  }
  // A gauge that the broker computes cannot be defined by another.
  const auto exported = [&](uint64_t follower) {
    return !nodes_.at(leader)
                ->metrics
                .Define(host::MetricKind::kGauge, "chronik_raft_follower_lag_ms", "", "",
                        {{"topic", "t"}, {"partition", "0"}, {"follower", std::to_string(follower)}})
                .ok();
  };
  EXPECT_TRUE(exported(gone));
  ASSERT_FALSE(Move("t", replicas));
  Until([&] { return !At(1).on(kHome).cluster.image()->FindTopic("t")->partitions[0].moving(); });
  threads_.Advance(seconds(2));
  ASSERT_EQ(Leader(1, "t", 0), leader);
  EXPECT_FALSE(exported(gone));
}

TEST_F(MembershipTest, NoMoreReplicasHaveToBeInSyncThanThePartitionHas) {
  StartAll();
  ASSERT_FALSE(CreateTopic(1, "one", 1, {{"min.insync.replicas", "2"}}, 1));
  EXPECT_FALSE(Produce(Leader(1, "one", 0), Ref(1, "one", 0), "value").error);
  ASSERT_FALSE(CreateTopic(1, "t", 2));
  ASSERT_FALSE(Move("t", {NodeId(2)}));
  Until([&] { return !At(1).on(kHome).cluster.image()->FindTopic("t")->partitions[0].moving(); });
  Until([&] { return Leader(1, "t", 0) == 2; });
  EXPECT_FALSE(Produce(2, Ref(1, "t", 0), "value").error);
  EXPECT_EQ(Partitions(1, "t")->at(0).min_in_sync, 1);
  EXPECT_EQ(Partitions(1, "t")->at(1).min_in_sync, 2);
}

TEST_F(MembershipTest, ABrokerThatLeavesIsAssignedNoNewTopic) {
  StartAll();
  std::optional<Status> leaving;
  Command(At(1), &controller::Decommissioner::SetLeaving, NodeId(3), true, seconds(5),
          [&](Status status) { leaving = std::move(status); });
  Until([&] { return leaving.has_value(); });
  ASSERT_TRUE(leaving->ok()) << leaving->error();
  std::optional<std::vector<model::CreateTopicOutcome>> outcomes;
  At(1).on(kHome).topics.CreateTopics({{"t", -1, -1, {{NodeId(3), NodeId(1)}}, {}}}, false, seconds(5),
                                      [&](auto said) { outcomes = std::move(said); });
  Until([&] { return outcomes.has_value(); });
  ASSERT_TRUE(outcomes->front().error);
  EXPECT_EQ(outcomes->front().error->code, ErrorCode::kInvalidReplicaAssignment);
}

TEST_F(MembershipTest, AMoveOntoADeadBrokerWaitsAndCanBeCalledOff) {
  StartAll();
  CreateOn("t", {NodeId(1), NodeId(3), NodeId(2)});
  const model::PartitionRef partition = Ref(1, "t", 0);
  Stop(2);
  threads_.Advance(seconds(3));
  ASSERT_FALSE(Move("t", {NodeId(1), NodeId(2)}));
  threads_.Advance(seconds(3));
  Until([&] { return Leader(1, "t", 0) != 0; });
  EXPECT_FALSE(Produce(Leader(1, "t", 0), partition, "the others go on").error);
  EXPECT_TRUE(Moving(1, "t"));
  ASSERT_FALSE(Move("t", {}));
  Until([&] { return !Moving(1, "t"); });
  ASSERT_FALSE(Move("t", {NodeId(1), NodeId(3)}));  // without the dead one
  Until([&] { return !Moving(1, "t"); });
  EXPECT_FALSE(Produce(Leader(1, "t", 0), partition, "still").error);
}

TEST_F(MembershipTest, WhoComesBackWithoutWhatItLedIsNotTakenForItsLeader) {
  StartAll();
  CreateOn("t", {NodeId(1)});
  Until([&] { return Leader(2, "t", 0) == 1; });
  Stop(1);
  nodes_.at(1)->NewDisk();
  Start(1);
  Until([&] { return Started(1); });
  threads_.Advance(seconds(3));
  EXPECT_EQ(Leader(1, "t", 0), 0u);
  EXPECT_EQ(Leader(2, "t", 0), 0u);
}

// The leader does not see that, or saw it before.
TEST_F(MembershipTest, WhoLostAConnectionToALeaderLearnsAgainWhatItLeads) {
  StartAll();
  CreateOn("t", {NodeId(1)});
  Until([&] { return Leader(2, "t", 0) == 1; });
  const chr_transport_sink* const sink = At(2).links()->sink();
  sink->on_peer(sink->ctx, 1, 0, CHR_E_TIMEOUT, {"silent", 6});
  threads_.Run();
  EXPECT_EQ(Leader(2, "t", 0), 0u);
  sink->on_peer(sink->ctx, 1, 1, CHR_OK, {"", 0});
  Until([&] { return Leader(2, "t", 0) == 1; });
}

// It would take the replica back that left, which then deletes its log while it is a voter.
TEST_F(MembershipTest, ALeaderThatHasNotHeardOfAFinishedMoveDoesNotUndoIt) {
  StartAll();
  for (const uint64_t id : {4, 5}) {
    Start(id);
    Until([&] { return Started(id); });
  }
  std::optional<model::ClusterReport> cluster;
  At(1).admin().DescribeCluster([&](model::ClusterReport report) { cluster = std::move(report); });
  Until([&] { return cluster.has_value(); });
  const uint64_t metadata = cluster->metadata_leader.value;
  const uint64_t stays = metadata % 3 + 1;
  const uint64_t joins = stays % 3 + 1;
  CreateOn("t", {NodeId(stays), NodeId(4), NodeId(5)});
  Until([&] { return Leader(stays, "t", 0) == stays; });
  // No node relays.
  network_.tamper = [](NodeId, uint32_t, uint8_t* frame, size_t size) {
    if (cluster::KindOf({frame, size}) == cluster::FrameKind::kRelayed) frame[1] = UINT8_MAX;
  };
  for (const uint64_t id : {4, 5}) network_.Cut(NodeId(metadata), NodeId(id));
  ASSERT_FALSE(Move("t", {NodeId(stays), NodeId(4), NodeId(joins)}, stays));
  Until([&] { return !Moving(stays, "t"); });
  ASSERT_FALSE(Produce(stays, Ref(stays, "t", 0), "value").error);
  Stop(stays);
  Until([&] { return Leader(4, "t", 0) == 4 || Leader(4, "t", 0) == joins; });
  if (Leader(4, "t", 0) == joins) {
    ASSERT_TRUE(Transfer(joins, "t", 0, 4).ok());
  }
  const auto has_heard = [&](uint64_t id) {
    return At(id).on(kHome).cluster.image()->FindTopic("t")->partitions[0].replicas.back() == NodeId(joins);
  };
  EXPECT_FALSE(has_heard(4));
  EXPECT_FALSE(Produce(4, Ref(4, "t", 0), "value").error);
  threads_.Advance(seconds(3));
  for (const uint64_t id : {4, 5}) network_.Heal(NodeId(metadata), NodeId(id));
  Until([&] { return has_heard(4) && has_heard(5); });
  threads_.Advance(seconds(3));
  Until([&] { return Leader(4, "t", 0) == 4 || Leader(4, "t", 0) == joins; });
  EXPECT_FALSE(Produce(Leader(4, "t", 0), Ref(4, "t", 0), "value").error);
}

TEST_F(MembershipTest, AMoveThatIsCalledOffLeavesEverythingWhereItWas) {
  StartAll();
  Start(4);
  Until([this] { return Started(4); });
  ASSERT_FALSE(CreateTopic(1, "t", 4));
  for (int32_t p = 0; p < 4; ++p) ASSERT_FALSE(Produce(Leader(1, "t", p), Ref(1, "t", p), "value").error);
  Stop(4);  // nothing can be moved to it, and what it has cannot be moved from it at once
  for (const bool leaving : {true, false}) {
    std::optional<Status> decided;
    Command(At(2), &controller::Decommissioner::SetLeaving, NodeId(3), leaving, seconds(5),
            [&](Status status) { decided = std::move(status); });
    Until([&] { return decided.has_value(); });
    ASSERT_TRUE(decided->ok()) << decided->error();
    threads_.Advance(seconds(3));
  }
  EXPECT_FALSE(At(1).on(kHome).cluster.image()->FindBroker(NodeId(3))->leaving);
  for (int32_t p = 0; p < 4; ++p) {
    Until([&] { return Leader(1, "t", p) != 0 && Leader(1, "t", p) != 4; });
    EXPECT_FALSE(Produce(Leader(1, "t", p), Ref(1, "t", p), "again").error);
  }
}

}  // namespace
}  // namespace chronik::broker
