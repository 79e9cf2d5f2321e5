// SPDX-License-Identifier: Apache-2.0
// Goal: a replica defers a sync only if a restart would know whom to ask for what it may have lost.
#include <gtest/gtest.h>

#include "kernel/raft/floor.h"
#include "kernel/raft/single.h"

namespace chronik::raft {
namespace {

Options Deferring() {
  Options options;
  options.defers_syncs = true;
  return options;
}

bool Defers(const Single& replica) { return replica.out.persist.at(0).may_defer_sync; }
std::optional<UnsyncedMark> MarkOf(const Single& replica) { return replica.group.hard_state().unsynced; }

// It follows node 2 in term 1, and has entries 1 and 2, of which the second has set the mark.
Single MarkedFollower() {
  Single follower(3, Deferring());
  follower.Append(2, 1, At(0, 0), Offset(0), {Entry(1, 1, 0, 0)});
  follower.Append(2, 1, At(1, 1), Offset(0), {Entry(2, 1, 0, 1)});
  return follower;
}

// Entries 1 and 2 are committed, and the given followers answer.
Single MarkedLeader(const std::vector<uint64_t>& followers) {
  Single leader(3, Deferring());
  leader.Lead();
  for (const uint64_t follower : followers) leader.Accept(follower, 1);
  EXPECT_TRUE(leader.Propose(1, 10).ok());
  leader.Done();
  for (const uint64_t follower : followers) leader.Accept(follower, 2);
  return leader;
}

TEST(DeferredSync, TheMarkIsSyncedBeforeAnyRecordIsNot) {
  Single follower = MarkedFollower();
  EXPECT_FALSE(Defers(follower));
  EXPECT_EQ(follower.out.persist.at(0).hard_state.value_or(HardState{}).unsynced, UnsyncedMark{NodeId(2)});
  follower.Append(2, 1, At(2, 1), Offset(1), {Entry(3, 1, 1, 1)});
  EXPECT_TRUE(Defers(follower));
}

TEST(DeferredSync, OtherEntriesAndNewTermsAreSynced) {
  Single follower = MarkedFollower();
  follower.Append(2, 1, At(2, 1), Offset(1), {Entry(3, 1, 1, 1), Entry(4, 1, 2, 0)});
  EXPECT_FALSE(Defers(follower));
  follower.Append(2, 2, At(4, 1), Offset(2), {Entry(5, 2, 2, 1)});
  EXPECT_FALSE(Defers(follower));
}

TEST(DeferredSync, AReplacedSuffixIsSynced) {
  Single follower = MarkedFollower();
  follower.From(2, 2, HeartbeatRequest{LogIndex(0), 0});
  follower.Append(2, 2, At(1, 1), Offset(0), {Entry(2, 2, 0, 1)});
  EXPECT_FALSE(Defers(follower));
}

TEST(DeferredSync, TheLogIsSyncedWhenTheLeaderIsLostOrTheConfigChanges) {
  for (const Input& input : {Input(PeerLost{ReplicaId(2)}), Input(DeferSyncs{false})}) {
    Single follower = MarkedFollower();
    follower.Go(input);
    EXPECT_FALSE(Defers(follower));
    EXPECT_EQ(MarkOf(follower), std::nullopt);
  }
}

TEST(DeferredSync, AnIdleReplicaClearsItsMarkUntilTheNextRecord) {
  Single follower = MarkedFollower();
  for (int tick = 1; tick <= 100; ++tick) {
    EXPECT_TRUE(MarkOf(follower).has_value());
    follower.Go(Tick{});
    follower.From(2, 1, HeartbeatRequest{LogIndex(2), 0});
  }
  EXPECT_EQ(MarkOf(follower), std::nullopt);
  follower.Append(2, 1, At(2, 1), Offset(1), {Entry(3, 1, 1, 1)});
  EXPECT_TRUE(MarkOf(follower).has_value());
}

TEST(DeferredSync, ALeaderCountsAnotherFollowerOnlyOnceItsMarkHasNoWitness) {
  Single leader = MarkedLeader({2});
  EXPECT_EQ(MarkOf(leader), UnsyncedMark{NodeId(2)});
  ASSERT_TRUE(leader.Propose(1, 10).ok());
  EXPECT_TRUE(Defers(leader));
  leader.Done();
  leader.Accept(3, 3);
  EXPECT_EQ(MarkOf(leader), UnsyncedMark{});
  EXPECT_EQ(leader.group.commit_index(), LogIndex(2));
  leader.Done();
  EXPECT_EQ(leader.group.commit_index(), LogIndex(3));
}

TEST(DeferredSync, ALearnerGetsNothingUntilTheLeaderHasSynced) {
  Single leader = MarkedLeader({2, 3});
  leader.Go(ChangeConfiguration{{ReplicaId(1), ReplicaId(2), ReplicaId(3)}, {ReplicaId(4)}});
  EXPECT_EQ(MarkOf(leader), std::nullopt);
  EXPECT_TRUE(leader.Now<AppendRequest>(4).empty());
  leader.Done();
  leader.From(4, 1, HeartbeatResponse{});
  EXPECT_EQ(leader.Now<AppendRequest>(4).size(), 1U);
  ASSERT_TRUE(leader.Propose(1, 10).ok());
  EXPECT_FALSE(Defers(leader));
}

TEST(DeferredSync, AFollowerThatLostEntriesGetsThemAgainWithoutAnElection) {
  Single leader = MarkedLeader({2, 3});
  leader.Go(ForgetProgress{NodeId(3)});
  EXPECT_EQ(leader.group.ReportTo(NodeId(3)).value_or(LogReport{}).acked, EntryId{});
  leader.From(3, 1, HeartbeatResponse{});
  leader.Refuse(3, At(1, 1), 2);
  EXPECT_EQ(leader.Now<AppendRequest>(3).at(0).previous, At(1, 1));
}

TEST(DeferredSync, TheMarkStaysUntilTheLogOnDiskReachesTheFloor) {
  Options options;
  options.awaits_floor = true;
  InitialState initial = StartWith(1, {Entry(1, 1, 0, 0)});
  initial.hard_state.unsynced = UnsyncedMark{NodeId(2)};
  Single follower(3, options, initial);
  follower.Go(Floor{Term(1), At(2, 1), {}});
  follower.Append(2, 1, At(1, 1), Offset(0), {Entry(2, 1, 0, 1)});
  EXPECT_TRUE(MarkOf(follower).has_value());
  EXPECT_TRUE(follower.group.ReportTo(NodeId(3)).value_or(LogReport{}).below_floor);
  follower.Done();
  EXPECT_EQ(MarkOf(follower), std::nullopt);
}

TEST(Doubt, AWholeWitnessOrALaterTermResolvesIt) {
  const Doubt doubt{Term(3), UnsyncedMark{NodeId(2)}};
  const LogReport whole{Term(3), At(7, 3), true, {}, {}, false};
  const LogReport below_floor{Term(3), At(7, 3), true, {}, {}, true};
  const LogReport learner{Term(4), At(9, 4), false, {}, {}, false};
  const LogReport later{Term(4), At(9, 4), true, {}, {}, true};
  EXPECT_TRUE(Resolves({{NodeId(2), whole}}, doubt));
  EXPECT_TRUE(Resolves({{NodeId(3), later}}, doubt));
  EXPECT_FALSE(Resolves({{NodeId(3), whole}}, doubt));
  EXPECT_FALSE(Resolves({{NodeId(2), below_floor}, {NodeId(3), learner}}, doubt));
}

TEST(Doubt, ALogWithTheDroppedEntriesResolvesItAndDeposesTheirLeader) {
  const Doubt doubt{.term = Term(3), .dropped = At(7, 3)};
  const LogReports behind{{NodeId(2), {Term(3), At(6, 3), true, {}, {}, false}}};
  const LogReports whole{{NodeId(2), {Term(3), At(7, 3), true, {}, {}, false}}};
  EXPECT_FALSE(Resolves(behind, doubt));
  EXPECT_TRUE(Resolves(whole, doubt));
  EXPECT_EQ(ResolvedFloor(whole, doubt), (Floor{Term(3), At(7, 3), At(7, 3)}));
  EXPECT_FALSE(Resolves(whole, {Term(3), UnsyncedMark{}, At(7, 3)})) << "unsynced entries may have followed";
  EXPECT_FALSE(Resolves(whole, {.term = Term(3), .dropped = At(UINT64_MAX, UINT64_MAX)}));
}

TEST(Doubt, ALossIsPossibleOnlyIfAMajorityHasCrashed) {
  const Doubt doubt{Term(3), UnsyncedMark{}};
  const LogReport whole{Term(3), At(7, 3), true, {}, {}, false};
  const LogReport crashed{Term(3), At(7, 3), true, {}, {}, true};
  EXPECT_TRUE(MayHaveLostCommitted({}, doubt, 1));
  EXPECT_FALSE(MayHaveLostCommitted({{NodeId(2), whole}}, doubt, 2));
  EXPECT_FALSE(MayHaveLostCommitted({{NodeId(2), whole}, {NodeId(3), whole}}, doubt, 3));
  EXPECT_TRUE(MayHaveLostCommitted({{NodeId(2), whole}, {NodeId(3), crashed}}, doubt, 3));
}

}  // namespace
}  // namespace chronik::raft
