// SPDX-License-Identifier: Apache-2.0
// Goal: an application moves from the classic to the consumer protocol and back by replacing its processes one after
// the other, and no partition ever has two owners or none for long (KIP-848). Method: clients of both kinds that do
// what their coordinator says, beside requests one by one; a second coordinator replays the log (test_coordinator.h).
#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <utility>

#include "kernel/groups/migration.h"
#include "kernel/groups/test_classic.h"

namespace chronik::groups {
namespace {

ConsumerGroupHeartbeat ConsumerJoin(const std::string& member) {
  ConsumerGroupHeartbeat beat;
  beat.group = "g";
  beat.member = member;
  beat.client = {"client", "/host"};
  beat.rebalance_timeout = 60s;
  beat.topics = {"t"};
  beat.owned.emplace();
  return beat;
}

std::string CooperativeSubscription(const std::vector<int32_t>& owned) {
  std::string bytes("\0\1\0\0\0\1\0\1t\xff\xff\xff\xff", 13);
  bytes += std::string(3, '\0') + (owned.empty() ? '\0' : '\1');
  if (owned.empty()) return bytes;
  bytes += std::string("\0\1t\0\0\0", 6) + static_cast<char>(owned.size());
  for (const int32_t partition : owned) bytes += std::string(3, '\0') + static_cast<char>(partition);
  return bytes;
}

// A consumer of either protocol that revokes, joins and heartbeats as it is told.
struct TestClient {
  std::string id;
  bool classic = false;
  bool eager = false;
  int32_t generation = -1;
  bool must_join = true;
  std::optional<uint64_t> join;
  std::optional<uint64_t> sync;
  std::set<int32_t> owned;
};

class Migration : public testing::Test {
 protected:
  Migration() { c.topics.Set("t", 6); }

  TestClient& Start(bool classic, bool eager = false) {
    TestClient& client = clients_.emplace_back();
    client.id = classic ? "" : "consumer" + std::to_string(++consumers_);
    client.classic = classic;
    client.eager = eager;
    return client;
  }
  void Stop(size_t which) {
    const TestClient& client = clients_[which];
    if (client.classic) {
      EXPECT_EQ(Leave(c, client.id).members[0].error, GroupError::kNone);
    } else {
      ConsumerGroupHeartbeat beat = ConsumerJoin(client.id);
      beat.epoch = -1;
      EXPECT_EQ(c.Ask<ConsumerGroupHeartbeatReply>(beat).error, GroupError::kNone);
    }
    clients_.erase(clients_.begin() + static_cast<std::ptrdiff_t>(which));
  }

  void Turn(TestClient& client) {
    client.classic ? TurnOfClassic(client) : TurnOfConsumer(client);
    CheckNoneIsTwice();
  }

  // Until everybody has what it is to have.
  void Settle() {
    for (int round = 0; round < 40; ++round) {
      for (TestClient& client : clients_) Turn(client);
      c.Advance(1s);
    }
    std::set<int32_t> all;
    for (const TestClient& client : clients_) {
      all.insert(client.owned.begin(), client.owned.end());
      EXPECT_GE(client.owned.size(), 6 / clients_.size()) << client.id;
    }
    EXPECT_EQ(all.size(), 6u) << "a partition that nobody has";
  }

  std::string TypeOf() { return c.Ask<ListGroupsReply>(ListGroups{}).groups.at(0).type; }

  TestCoordinator c;
  std::vector<TestClient> clients_;
  bool hasty_ = false;  // members come and go before the group has settled

 private:
  int consumers_ = 0;

  void CheckNoneIsTwice() const {
    std::set<int32_t> seen;
    for (const TestClient& client : clients_) {
      for (const int32_t partition : client.owned) EXPECT_TRUE(seen.insert(partition).second) << partition;
    }
  }

  void TurnOfConsumer(TestClient& client) {
    ConsumerGroupHeartbeat beat = ConsumerJoin(client.id);
    if (client.generation > 0) beat.epoch = client.generation;
    PartitionSet owned;
    for (const int32_t partition : client.owned) owned.emplace(c.topics.Find("t")->id, partition);
    beat.owned = ToTopics(owned);
    const auto reply = c.Ask<ConsumerGroupHeartbeatReply>(beat);
    ASSERT_EQ(reply.error, GroupError::kNone) << reply.message;
    client.generation = reply.epoch;
    if (!reply.assignment) return;
    client.owned.clear();
    for (const auto& [topic, partition] : ToSet(*reply.assignment)) client.owned.insert(partition);
  }

  void TurnOfClassic(TestClient& client) {
    if (client.join) return Joined(client);
    if (client.sync) return Synced(client);
    if (!client.must_join) {
      const GroupError error = Beat(c, {client.id, client.generation});
      if (error == GroupError::kNone) return;
      EXPECT_NE(error, GroupError::kUnknownMemberId);
      if (error == GroupError::kIllegalGeneration) client.owned.clear();  // lost
      client.must_join = true;
    }
    if (client.eager) client.owned.clear();
    JoinGroup join = JoinOf(client.id, {client.eager ? "range" : "cooperative-sticky"});
    join.protocols[0].metadata = CooperativeSubscription({client.owned.begin(), client.owned.end()});
    client.join = c.Send(join);
    Joined(client);
  }
  void Joined(TestClient& client) {
    const auto reply = c.TakeAs<JoinGroupReply>(*client.join);
    if (!reply) return;
    client.join.reset();
    if (reply->error == GroupError::kRebalanceInProgress) return;
    ASSERT_EQ(reply->error, GroupError::kNone);
    client.id = reply->member;
    client.generation = reply->generation;
    SyncGroup sync = SyncOf({client.id, client.generation});
    if (reply->leader == client.id) sync.assignments = Assign(*reply);
    client.sync = c.Send(sync);
    Synced(client);
  }
  void Synced(TestClient& client) {
    const auto reply = c.TakeAs<SyncGroupReply>(*client.sync);
    if (!reply) return;
    client.sync.reset();
    client.must_join = reply->error != GroupError::kNone;
    if (hasty_ && reply->error == GroupError::kIllegalGeneration) return client.owned.clear();  // lost in a downgrade
    if (client.must_join) {
      EXPECT_EQ(reply->error, GroupError::kRebalanceInProgress);
      return;
    }
    const std::set<int32_t> before = std::exchange(client.owned, {});
    const auto assigned = ParseAssignment(reply->assignment);
    ASSERT_TRUE(assigned);
    for (const PartitionsOfTopic& topic : *assigned)
      client.owned.insert(topic.partitions.begin(), topic.partitions.end());
    // What it gave up the others get when it joins again (KIP-429).
    client.must_join = !std::ranges::includes(client.owned, before);
  }

  // What the leader of a classic group does: cooperatively, nobody gets what another one still has.
  static std::vector<SyncGroup::Assignment> Assign(const JoinGroupReply& joined) {
    std::map<int32_t, std::string> owners;
    for (const JoinedMember& member : joined.members) {
      const auto subscription = ParseSubscription(member.metadata);
      for (const PartitionsOfTopic& topic : subscription->owned) {
        for (const int32_t partition : topic.partitions) owners[partition] = member.id;
      }
    }
    std::vector<SyncGroup::Assignment> assignments;
    for (size_t i = 0; i < joined.members.size(); ++i) {
      std::vector<int32_t> own;
      for (size_t p = i; p < 6; p += joined.members.size()) {
        const auto owner = owners.find(static_cast<int32_t>(p));
        if (owner == owners.end() || owner->second == joined.members[i].id) own.push_back(static_cast<int32_t>(p));
      }
      assignments.push_back({joined.members[i].id, EncodeAssignment(1, {{"t", own}})});
    }
    return assignments;
  }
};

TEST_F(Migration, AClassicGroupOfCooperativeMembersIsReplacedOneByOneAndBack) {
  for (int i = 0; i < 3; ++i) Start(true);
  Settle();
  EXPECT_EQ(TypeOf(), "classic");
  for (int i = 0; i < 3; ++i) {
    Start(false);
    Settle();
    EXPECT_EQ(TypeOf(), "consumer");
    Stop(0);
    Settle();
    EXPECT_EQ(TypeOf(), "consumer");
  }
  for (int i = 0; i < 3; ++i) {
    Start(true);
    Settle();
    EXPECT_EQ(TypeOf(), "consumer");
    Stop(0);
    Settle();
    EXPECT_EQ(TypeOf(), i == 2 ? "classic" : "consumer");
  }
}

class HastyMigration : public Migration, public testing::WithParamInterface<uint64_t> {};

TEST_P(HastyMigration, NoPartitionHasTwoOwnersWhenMembersComeAndGoDuringRebalances) {
  std::mt19937_64 random(GetParam());
  for (int i = 0; i < 2; ++i) Start(true);
  Settle();
  hasty_ = true;
  for (int step = 0; step < 300 && !HasFailure(); ++step) {
    const size_t which = random() % clients_.size();
    const TestClient& client = clients_[which];
    const bool is_idle = !client.id.empty() && client.generation > 0 && !client.join && !client.sync;
    if (random() % 8 == 0 && clients_.size() < 4) {
      Turn(Start(random() % 2 == 0));
    } else if (random() % (client.classic ? 16 : 3) == 0 && is_idle && clients_.size() > 1) {
      Stop(which);
    } else {
      Turn(clients_[which]);
    }
  }
  Settle();
}

INSTANTIATE_TEST_SUITE_P(Seeds, HastyMigration, testing::Range<uint64_t>(0, 20));

TEST_F(Migration, SoAreMembersThatGiveUpEverythingForARebalance) {
  for (int i = 0; i < 2; ++i) Start(true, true);
  Settle();
  Start(false);
  Settle();
  EXPECT_EQ(TypeOf(), "consumer");
  Stop(2);
  Settle();
  EXPECT_EQ(TypeOf(), "classic");
}

TEST_F(Migration, AMoveOfTheCoordinatorInBetweenCostsNothing) {
  for (int i = 0; i < 2; ++i) Start(true);
  Settle();
  Start(false);
  Settle();
  c.Fail();
  for (const TestClient& client : clients_) {
    if (client.classic) {
      EXPECT_EQ(Beat(c, {client.id, client.generation}), GroupError::kNone);
    }
  }
  Settle();
  Stop(2);
  c.Fail();  // before anybody heard of the rebalance
  EXPECT_EQ(TypeOf(), "classic");
  Settle();
}

TEST_F(Migration, OffsetsStayAndMembersOfBothKindsCommit) {
  Start(true);
  Settle();
  OffsetCommit commit = CommitOf("t", 0, 42);
  commit.member = clients_[0].id;
  commit.generation = clients_[0].generation;
  EXPECT_EQ(c.Ask<OffsetCommitReply>(commit).partitions[0].error, GroupError::kNone);
  Start(false);
  Settle();
  EXPECT_EQ(c.Ask<OffsetFetchReply>(FetchOf("t", 0)).partitions[0].offset, 42);
  EXPECT_EQ(c.Ask<OffsetCommitReply>(commit).partitions[0].error, GroupError::kIllegalGeneration);
  commit.generation = clients_[0].generation;
  commit.version = 8;
  EXPECT_EQ(c.Ask<OffsetCommitReply>(commit).partitions[0].error, GroupError::kNone);
  commit.member = clients_[1].id;
  commit.generation = clients_[1].generation;
  EXPECT_EQ(c.Ask<OffsetCommitReply>(commit).partitions[0].error, GroupError::kUnsupportedVersion);
  commit.version = 9;
  EXPECT_EQ(c.Ask<OffsetCommitReply>(commit).partitions[0].error, GroupError::kNone);
}

TEST_F(Migration, AGroupThatIsNoConsumersStaysAsItIs) {
  JoinGroup join = JoinOf("");
  join.protocol_type = "connect";
  const uint64_t token = c.Send(join);
  EXPECT_EQ(c.Ask<ConsumerGroupHeartbeatReply>(ConsumerJoin("a")).error, GroupError::kGroupIdNotFound);
  c.Advance(3s);
  EXPECT_EQ(c.TakeAs<JoinGroupReply>(token)->error, GroupError::kNone);
}

TEST_F(Migration, WhoWaitsInAClassicRebalanceJoinsAgain) {
  const uint64_t token = c.Send(JoinOf(""));
  EXPECT_EQ(c.Ask<ConsumerGroupHeartbeatReply>(ConsumerJoin("a")).error, GroupError::kNone);
  const auto told = c.TakeAs<JoinGroupReply>(token);
  ASSERT_TRUE(told);
  EXPECT_EQ(told->error, GroupError::kRebalanceInProgress);
  const auto joined = c.Ask<JoinGroupReply>(JoinOf(told->member));
  EXPECT_EQ(joined.error, GroupError::kNone);
  EXPECT_TRUE(joined.leader.empty());
  EXPECT_TRUE(joined.members.empty());
}

TEST_F(Migration, AClassicMemberThatFallsSilentLosesItsPlace) {
  Start(true);
  Start(false);
  Settle();
  for (int i = 0; i < 4; ++i) {
    c.Advance(4s);
    ConsumerGroupHeartbeat beat = ConsumerJoin(clients_[1].id);
    beat.epoch = clients_[1].generation;
    clients_[1].generation = c.Ask<ConsumerGroupHeartbeatReply>(beat).epoch;
  }
  const auto group = c.Ask<ConsumerGroupDescribeReply>(ConsumerGroupDescribe{{"g"}}).groups[0];
  ASSERT_EQ(group.members.size(), 1u);
  EXPECT_FALSE(group.members[0].classic);
}

TEST_F(Migration, StaticMembersKeepTheirPlaceAcrossTheProtocols) {
  const uint64_t token = c.Send(StaticJoinOf("i"));
  c.Advance(3s);
  const auto old = c.TakeAs<JoinGroupReply>(token);
  SyncGroup sync =
      SyncOf({old->member, old->generation}, {{old->member, EncodeAssignment(1, {{"t", {0, 1, 2, 3, 4, 5}}})}});
  EXPECT_EQ(c.Ask<SyncGroupReply>(sync).error, GroupError::kNone);
  ConsumerGroupHeartbeat join = ConsumerJoin("a");
  join.instance = "i";
  const auto first = c.Ask<ConsumerGroupHeartbeatReply>(join);
  EXPECT_EQ(first.error, GroupError::kNone) << first.message;
  const auto group = c.Ask<ConsumerGroupDescribeReply>(ConsumerGroupDescribe{{"g"}}).groups[0];
  ASSERT_EQ(group.members.size(), 1u);
  EXPECT_EQ(group.members[0].id, "a");
  const uint64_t back = c.Send(StaticJoinOf("i"));
  EXPECT_EQ(TypeOf(), "classic");
  const auto joined = c.TakeAs<JoinGroupReply>(back);
  ASSERT_TRUE(joined);
  EXPECT_EQ(joined->error, GroupError::kNone);
  EXPECT_EQ(joined->leader, joined->member);
}

TEST_F(Migration, ASyncThatWasUnderWayMayNameTheSelectedProtocol) {
  const uint64_t first = c.Send(JoinOf("", {"range", "cooperative-sticky"}));
  c.Send(JoinOf("", {"cooperative-sticky"}));
  c.Advance(12s);
  const auto joined = c.TakeAs<JoinGroupReply>(first);
  ASSERT_EQ(c.Ask<ConsumerGroupHeartbeatReply>(ConsumerJoin("a")).error, GroupError::kNone);
  SyncGroup sync = SyncOf({joined->member, joined->generation});
  sync.protocol = "cooperative-sticky";
  EXPECT_EQ(c.Ask<SyncGroupReply>(sync).error, GroupError::kRebalanceInProgress);
}

TEST_F(Migration, PartitionsThatARecreatedTopicLacksAreNotAssigned) {
  Start(true);
  Settle();
  c.topics.Remove("t");
  c.topics.Set("t", 2);
  Turn(Start(false));
  const auto group = c.Ask<ConsumerGroupDescribeReply>(ConsumerGroupDescribe{{"g"}}).groups[0];
  const auto classic = std::ranges::find_if(group.members, [](const auto& member) { return member.classic; });
  EXPECT_EQ(classic->assignment.at(0).partitions, (std::vector<int32_t>{0, 1}));
}

TEST_F(Migration, AStaticMemberThatReplacesOneOfTheFirstRebalanceGetsAnEpoch) {
  c.topics.Remove("t");
  c.Send(StaticJoinOf("i"));
  ConsumerGroupHeartbeat join = ConsumerJoin("a");
  join.instance = "i";
  EXPECT_GT(c.Ask<ConsumerGroupHeartbeatReply>(join).epoch, kJoiningEpoch);
}

TEST_F(Migration, AClassicMemberOfAConsumerGroupHearsOfNewPartitions) {
  Start(true);
  Start(false);
  Settle();
  c.topics.Set("t", 8);
  EXPECT_EQ(Beat(c, {clients_[0].id, clients_[0].generation}), GroupError::kRebalanceInProgress);
}

TEST_F(Migration, AJoinOfAFormerMemberDoesNotConvertAnEmptyGroup) {
  Turn(Start(false));
  Stop(0);
  EXPECT_EQ(c.Ask<JoinGroupReply>(JoinOf("former")).error, GroupError::kUnknownMemberId);
  EXPECT_EQ(TypeOf(), "consumer");
}

TEST_F(Migration, ClassicMembersNeedAProtocolInCommon) {
  Start(true);
  Start(false);
  Settle();
  EXPECT_EQ(c.Ask<JoinGroupReply>(JoinOf("", {"range"})).error, GroupError::kInconsistentGroupProtocol);
  JoinGroup known = JoinOf("", {"cooperative-sticky", "range"});
  known.knows_member_id_required = true;
  EXPECT_EQ(c.Ask<JoinGroupReply>(known).error, GroupError::kMemberIdRequired);
}

}  // namespace
}  // namespace chronik::groups
