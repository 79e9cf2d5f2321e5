// SPDX-License-Identifier: Apache-2.0
// Goal: a log that full disks block gets a leader without its tail. Method: Raft cores with cut connections.
#include "kernel/replica/full_followers.h"

#include <gtest/gtest.h>

#include "kernel/raft/test_cluster.h"

namespace chronik::replica {
namespace {

TEST(FullFollowers, AJointConfigurationInTheTailDoesNotPreventTheHandOver) {
  constexpr uint64_t kNewVoter = 4;
  raft::TestCluster cluster(3, 0, 1, {}, 1);
  const uint64_t leader = cluster.ElectLeader();
  const uint64_t stays = leader % 3 + 1;
  const uint64_t leaves = stays % 3 + 1;
  const raft::RaftGroup& group = cluster.group(leader);
  cluster.Isolate(kNewVoter);
  ASSERT_TRUE(cluster.Change(leader, {ReplicaId(leader), ReplicaId(stays), ReplicaId(kNewVoter)}, {}).ok());
  ASSERT_TRUE(cluster.RunUntil([&] { return group.commit_index() == group.last_index(); }));
  const DiskStatus full{true, {group.last_index(), group.soft_state().term}, group.next_offset()};

  cluster.Heal();
  for (const uint64_t follower : {stays, leaves}) cluster.Cut(leader, follower);
  ASSERT_TRUE(cluster.Propose(leader, 1, 100).ok());
  ASSERT_TRUE(cluster.RunUntil([&] { return group.configuration().joint(); }));

  FullFollowers followers;
  const auto successor_at = [&](Instant now) {
    for (const uint64_t follower : {stays, leaves}) followers.Note(ReplicaId(follower), full, now);
    return followers.ChooseSuccessor(group, now);
  };
  EXPECT_EQ(successor_at({}), std::nullopt);
  EXPECT_EQ(successor_at(Instant() + FullFollowers::kBlockedMax), ReplicaId(std::min(stays, leaves)));
}

TEST(FullFollowers, RecordsWaitForTheEndOfAChangeOnlyIfANewVoterIsFull) {
  constexpr uint64_t kNewVoter = 4;
  raft::TestCluster cluster(3, 0, 1, {}, 1);
  const uint64_t leader = cluster.ElectLeader();
  const uint64_t stays = leader % 3 + 1;
  const uint64_t leaves = stays % 3 + 1;
  const raft::RaftGroup& group = cluster.group(leader);
  const auto takes_records_beside = [&](uint64_t full) {
    FullFollowers followers;
    followers.Note(ReplicaId(full), {true, {group.last_index(), group.soft_state().term}, group.next_offset()}, {});
    return followers.TakesRecords(group, {});
  };
  ASSERT_TRUE(cluster.Change(leader, {ReplicaId(leader), ReplicaId(stays), ReplicaId(kNewVoter)}, {}).ok());
  ASSERT_TRUE(cluster.RunUntil([&] { return group.configuration().joint(); }));
  EXPECT_FALSE(takes_records_beside(stays));
  EXPECT_TRUE(takes_records_beside(leaves));
  ASSERT_TRUE(cluster.RunUntil([&] { return !group.configuration().joint(); }));
  EXPECT_TRUE(takes_records_beside(stays));
}

TEST(FullFollowers, AVoterThatTheTailDropsStillCountsForTheSuccessor) {
  constexpr uint64_t kNewVoter = 4;
  raft::TestCluster cluster(3, 0, 1, {}, 1);
  const uint64_t leader = cluster.ElectLeader();
  const uint64_t stays = leader % 3 + 1;
  const uint64_t leaves = stays % 3 + 1;
  const raft::RaftGroup& group = cluster.group(leader);
  ASSERT_TRUE(cluster.Change(leader, {ReplicaId(leader), ReplicaId(stays), ReplicaId(kNewVoter)}, {}).ok());
  ASSERT_TRUE(cluster.RunUntil([&] { return group.configuration().joint(); }));
  const DiskStatus full{true, {group.last_index(), group.soft_state().term}, group.next_offset()};
  ASSERT_TRUE(cluster.RunUntil([&] { return !group.configuration().joint(); }));
  ASSERT_EQ(group.commit_index(), full.last.index);

  FullFollowers followers;
  followers.Note(ReplicaId(leaves), full, {});
  const auto successor_at = [&](Instant now) {
    for (const uint64_t follower : {stays, kNewVoter}) followers.Note(ReplicaId(follower), full, now);
    return followers.ChooseSuccessor(group, now);
  };
  EXPECT_EQ(successor_at({}), std::nullopt);
  EXPECT_EQ(successor_at(Instant() + FullFollowers::kStatusLifetime + FullFollowers::kBlockedMax), ReplicaId(stays));
}

}  // namespace
}  // namespace chronik::replica
