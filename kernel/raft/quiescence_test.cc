// SPDX-License-Identifier: Apache-2.0
// Goal: a group goes quiet only when nothing is left to do, and whatever needs a replica wakes it.
#include <gtest/gtest.h>

#include "kernel/raft/single.h"

namespace chronik::raft {
namespace {

constexpr uint32_t kQuietTicks = 400;
constexpr HeartbeatResponse kAgrees{.read_context = 0, .quiet = true};

Options WithQuiescence() {
  Options options;
  options.quiet_ticks = kQuietTicks;
  return options;
}

// Leads term 1 with entry 1 committed. Node 3 has it and answers only if `all_answer`.
Single IdleLeader(bool all_answer = true) {
  Single leader(3, WithQuiescence());
  leader.Lead();
  leader.Done();
  leader.Accept(2, 1);
  if (all_answer) leader.Accept(3, 1);
  for (int tick = 0; tick < 20; ++tick) {
    EXPECT_FALSE(leader.group.may_quiesce());
    leader.Go(Tick{});
    leader.From(2, 1, HeartbeatResponse{});
    if (all_answer) leader.From(3, 1, HeartbeatResponse{});
  }
  return leader;
}

Single QuietLeader() {
  Single leader = IdleLeader();
  leader.Go(Quiesce{});
  leader.From(2, 1, kAgrees);
  EXPECT_FALSE(leader.group.is_quiet());
  leader.From(3, 1, kAgrees);
  EXPECT_TRUE(leader.group.is_quiet());
  return leader;
}

Single QuietFollower() {
  Single follower(3, WithQuiescence(), StartWith(1, {Entry(1, 1, 0, 0)}));
  follower.From(2, 1, HeartbeatRequest{LogIndex(1), 0, true});
  EXPECT_TRUE(follower.Now<HeartbeatResponse>(2).at(0).quiet);
  return follower;
}

TEST(Quiescence, AQuietLeaderSendsNothingUntilItMustAskAgain) {
  Single leader = QuietLeader();
  const uint32_t due = leader.group.ticks_until_due();
  EXPECT_GE(due, kQuietTicks * 3 / 4);
  EXPECT_TRUE(leader.Go(Tick{due - 1}).messages.empty());
  leader.Go(Tick{});
  leader.Go(Quiesce{});
  EXPECT_EQ(leader.Now<HeartbeatRequest>().size(), 2U);
}

TEST(Quiescence, HeartbeatsGoOnIfAFollowerDoesNotAgree) {
  Single leader = IdleLeader();
  leader.Go(Quiesce{});
  leader.From(2, 1, kAgrees);
  leader.From(3, 1, HeartbeatResponse{});
  leader.Go(Tick{});
  EXPECT_FALSE(leader.Now<HeartbeatRequest>(2).at(0).quiet);
  leader.From(3, 1, kAgrees);
  EXPECT_FALSE(leader.group.is_quiet()) << "node 2 is awake again";
}

TEST(Quiescence, AFollowerIsLeftOutOnlyIfItAndItsNodeAreSilent) {
  for (const bool answers : {false, true}) {
    for (const bool node_silent : {false, true}) {
      Single leader = IdleLeader(answers);
      leader.Go(node_silent ? Quiesce{{NodeId(3)}} : Quiesce{});
      const size_t asked = answers == node_silent ? 0 : 1 + static_cast<size_t>(answers);
      EXPECT_EQ(leader.Now<HeartbeatRequest>().size(), asked) << answers << node_silent;
    }
  }
}

TEST(Quiescence, WorkAndFollowersWakeTheLeader) {
  const std::vector<Input> inputs = {Propose{{{EntryKind::kData, 1, 10}}},
                                     ReadBarrier{1},
                                     TransferLeadership{ReplicaId(2)},
                                     Wake{NodeId(3), 0},
                                     Message{ReplicaId(2), ReplicaId(1), Term(1), HeartbeatResponse{}},
                                     Message{ReplicaId(2), ReplicaId(1), Term(2), VoteRequest{true, false, At(1, 1)}}};
  for (const Input& input : inputs) {
    Single leader = QuietLeader();
    EXPECT_TRUE(leader.Go(Wake{NodeId(4), 5}).messages.empty()) << "node 4 is no member";
    EXPECT_FALSE(leader.Go(input).messages.empty()) << input.index();
    EXPECT_FALSE(leader.group.is_quiet() || leader.group.may_quiesce()) << input.index();
  }
}

TEST(Quiescence, ALeaderThatStepsDownReportsALapseUnlessAMajorityIsAwake) {
  for (const bool committed_more : {false, true}) {
    Single leader = QuietLeader();
    ASSERT_TRUE(leader.Propose(1, 10).ok());
    leader.Done();
    if (committed_more) leader.Accept(2, 2);
    EXPECT_EQ(leader.Go(Tick{20}).lapsed, !committed_more);
    EXPECT_EQ(leader.group.soft_state().role, Role::kFollower);
  }
}

TEST(Quiescence, AFollowerWithLaterEntriesDeclines) {
  Single follower = QuietFollower();
  follower.Append(2, 1, At(1, 1), Offset(0), {Entry(2, 1, 0, 1)}, 1);
  follower.Done();
  follower.From(2, 1, HeartbeatRequest{LogIndex(1), 0, true});
  EXPECT_FALSE(follower.Now<HeartbeatResponse>(2).at(0).quiet);
}

TEST(Quiescence, TheSilenceOfTheLeadersNodeCountsTowardsTheElection) {
  Single follower = QuietFollower();
  EXPECT_TRUE(follower.Go(Tick{kQuietTicks}).messages.empty());
  EXPECT_TRUE(follower.Go(Wake{NodeId(3), 6}).messages.empty()) << "another follower is no concern";
  follower.Go(Wake{NodeId(2), 6});
  EXPECT_FALSE(follower.Now<HeartbeatResponse>(2).at(0).quiet);
  EXPECT_TRUE(follower.Go(Tick{3}).messages.empty());
  follower.Go(Tick{10});
  EXPECT_FALSE(follower.Now<VoteRequest>().empty());
}

TEST(Quiescence, AFollowerThatNobodyWakesStandsForElectionInTheEnd) {
  Single follower = QuietFollower();
  follower.Go(Tick{2 * kQuietTicks});
  follower.Go(Tick{20});
  EXPECT_FALSE(follower.Now<VoteRequest>().empty());
}

TEST(Quiescence, ACandidateWakesAFollowerButGetsItsVoteOnlyAfterTheLease) {
  Single follower = QuietFollower();
  follower.From(3, 2, VoteRequest{true, false, At(1, 1)});
  EXPECT_TRUE(follower.Now<VoteResponse>().empty());
  EXPECT_EQ(follower.Now<HeartbeatResponse>(2).size(), 1U);
  follower.Go(Tick{10});
  follower.From(3, 2, VoteRequest{true, false, At(1, 1)});
  EXPECT_TRUE(follower.Now<VoteResponse>(3).at(0).granted);
}

}  // namespace
}  // namespace chronik::raft
