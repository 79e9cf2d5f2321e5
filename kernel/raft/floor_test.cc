// SPDX-License-Identifier: Apache-2.0
// Goal: a replica that may have forgotten its promises breaks none of them.
#include "kernel/raft/floor.h"

#include <gtest/gtest.h>

#include "kernel/raft/single.h"

namespace chronik::raft {
namespace {

// Its log ends with entry 2 of term 2.
Single Restarted() {
  Options options;
  options.awaits_floor = true;
  return Single(3, options, StartWith(2, {Entry(1, 2, 0, 0), Entry(2, 2, 0, 5)}, 1));
}

bool Grants(Single& replica, uint64_t term, EntryId last) {
  replica.From(2, term, VoteRequest{.pre = false, .transfer = false, .last = last});
  std::vector<VoteResponse> responses = replica.After<VoteResponse>();
  return !responses.empty() && responses.front().granted;
}

TEST(Floor, UntilItComesTheReplicaIsSilent) {
  Single replica = Restarted();
  EXPECT_TRUE(replica.From(2, 2, HeartbeatRequest{LogIndex(2), 0}).messages.empty());
  EXPECT_TRUE(replica.Go(Tick{100}).messages.empty());
  EXPECT_FALSE(Grants(replica, 3, At(9, 2)));
  EXPECT_EQ(replica.group.hard_state().term, Term(2));
}

TEST(Floor, NoVoteInItsTermAndNoneForALogBehindIt) {
  Single replica = Restarted();
  replica.Go(Floor{Term(3), At(5, 2), {}});
  EXPECT_FALSE(Grants(replica, 3, At(5, 2)));
  EXPECT_FALSE(Grants(replica, 4, At(4, 2)));
  EXPECT_TRUE(replica.Go(CampaignNow{}).messages.empty()) << "its own log is behind";
  EXPECT_TRUE(Grants(replica, 5, At(5, 2)));
}

TEST(Floor, ASecondOneLowersItAndNeverRaisesIt) {
  Single replica = Restarted();
  replica.Go(Floor{Term(3), At(5, 2), {}});
  replica.Go(Floor{Term(3), At(4, 2), {}});
  replica.Go(Floor{Term(3), At(9, 2), {}});
  EXPECT_FALSE(Grants(replica, 4, At(3, 2)));
  EXPECT_TRUE(Grants(replica, 5, At(4, 2)));
}

TEST(Floor, ALeaderIsDeposedOnlyIfAcknowledgedEntriesAreGone) {
  for (const auto& [acked, term] : {std::pair(At(2, 2), 3), std::pair(At(3, 3), 4), std::pair(At(2, 3), 4)}) {
    Single replica = Restarted();
    replica.Go(Floor{Term(3), acked, acked});
    EXPECT_EQ(replica.group.hard_state().term, Term(term));
  }
}

TEST(Floor, ForcedRecoveryNeedsNone) {
  Single replica = Restarted();
  replica.Go(RecoverAlone{});
  replica.Done();
  EXPECT_EQ(replica.group.soft_state().role, Role::kLeader);
}

TEST(Floor, IsTheBestOfTheVotersLogsAndOfWhatALeaderHasCounted) {
  const std::vector<NodeId> others{NodeId(2), NodeId(3)};
  LogReports reports{{NodeId(2), {Term(4), At(7, 3), true, {}, {NodeId(2)}}}};
  EXPECT_EQ(FloorOf(reports, others), std::nullopt);
  reports[NodeId(3)] = {Term(3), At(9, 3), false, {}, others};
  EXPECT_EQ(FloorOf(reports, others), (Floor{Term(4), At(7, 3), {}}));
  EXPECT_EQ(NewestVoters({}, reports), others);
  reports[NodeId(2)].acked = At(8, 4);
  EXPECT_EQ(FloorOf(reports, others), (Floor{Term(4), At(8, 4), At(8, 4)}));
}

}  // namespace
}  // namespace chronik::raft
