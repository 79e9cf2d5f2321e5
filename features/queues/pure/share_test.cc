// SPDX-License-Identifier: Apache-2.0
// Goal: a share group assigns only partitions that have started, and repeats its orders until they are carried out.
// Method: TestCoordinator, which also replays and compacts the records of every step.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <vector>

#include "features/queues/pure/share_protocol.h"
#include "kernel/groups/test_coordinator.h"

namespace chronik::groups {
namespace {

struct ShareGroupTest : testing::Test {
  ShareGroupTest() { c.topics.Set("t", 2); }

  ConsumerGroupHeartbeatReply Beat(int32_t epoch = 0) {
    return c.Ask<ConsumerGroupHeartbeatReply>(ShareGroupHeartbeat{"g", "m", epoch, {{"t"}}});
  }
  size_t Assigned() {
    const auto topics = Beat().assignment.value_or(std::vector<TopicPartitions>());
    return topics.empty() ? 0 : topics.front().partitions.size();
  }
  std::vector<ShareOffsetsReply::Partition> Orders() { return c.Ask<ShareOffsetsReply>(ShareOffsets{"g"}).partitions; }
  void Report(std::vector<ShareOffsetsReply::Partition> orders, const share::Report& report = {.start = Offset(7)}) {
    for (auto& order : orders) order.report = report;
    c.Tell(SharesReported{"g", orders});
  }
  void Start() {
    Beat();
    Report(Orders());
  }

  TestCoordinator c{{}, {&ShareProtocol::Make}};
};

TEST_F(ShareGroupTest, APartitionIsAssignedOnceItHasStarted) {
  EXPECT_EQ(Assigned(), 0U);
  c.Fail();
  Report(Orders(), {Error{ErrorCode::kNotLeader, ""}});
  EXPECT_EQ(Assigned(), 0U);
  Report(Orders());
  EXPECT_EQ(Assigned(), 2U);
  c.topics.Set("t", 3);
  EXPECT_EQ(Assigned(), 2U);
  EXPECT_EQ(Orders().back().order.start, Offset(0)) << "no record of a new partition is skipped";
  EXPECT_TRUE(c.RenewSome());
}

TEST_F(ShareGroupTest, TheAssignmentIntervalHoldsANewPlacementBack) {
  const auto assigned = [this](const char* member) {
    const auto reply = c.Ask<ConsumerGroupHeartbeatReply>(
        ShareGroupHeartbeat{.group = "g", .member = member, .topics = {{"t"}}, .assignment_interval = 10s});
    return reply.assignment.value().empty() ? 0 : reply.assignment->front().partitions.size();
  };
  assigned("m");
  Report(Orders());
  EXPECT_EQ(assigned("m"), 2U);
  c.Advance(9s);
  EXPECT_EQ(assigned("n"), 0U);
  EXPECT_EQ(assigned("m"), 2U);
  c.Advance(1s);
  EXPECT_EQ(assigned("n"), 1U);
  EXPECT_EQ(assigned("m"), 1U);
}

TEST_F(ShareGroupTest, AStartOffsetIsSavedOnceAMinuteAndNeverExpires) {
  Start();
  for (const int64_t saved : {7, 9}) {
    c.Advance(31s);
    Beat();
    Report(Orders(), {.start = Offset(9)});
    EXPECT_EQ(Orders().front().order.start.value, saved);
  }
  c.Advance(24h * 8);
  EXPECT_EQ(Beat(3).error, GroupError::kUnknownMemberId);
  EXPECT_EQ(Orders().size(), 2U);
}

TEST_F(ShareGroupTest, ALateReportDoesNotUndoAReset) {
  Start();
  const auto before = Orders();
  const AlterShareOffsets alter{"g", {{{"t", 0}, Offset(1)}}};
  EXPECT_EQ(c.Ask<OffsetDeleteReply>(alter).error, GroupError::kNonEmptyGroup);
  Beat(-1);
  EXPECT_EQ(c.Ask<OffsetDeleteReply>(alter).error, GroupError::kNone);
  Report(before);
  EXPECT_EQ(Orders().front().order.start, Offset(1));
  EXPECT_GT(Orders().front().order.epoch, before.front().order.epoch);
  EXPECT_EQ(Assigned(), 1U);
}

TEST_F(ShareGroupTest, ADeletedGroupIsHiddenUntilItsPartitionsHaveHeard) {
  Start();
  Beat(-1);
  EXPECT_EQ(c.Ask<DeleteGroupsReply>(DeleteGroups{{"g"}}).groups.front().error, GroupError::kNone);
  c.Fail();
  EXPECT_TRUE(c.Ask<ListGroupsReply>(ListGroups{}).groups.empty());
  EXPECT_EQ(Orders().at(0).order.kind, share::Order::Kind::kDelete);
  Report(Orders());
  c.Fail();
  EXPECT_EQ(c.coordinator().group_count(), 0U);
}

TEST_F(ShareGroupTest, ANewCoordinatorKeepsTheGroupsOwnSessionTimeout) {
  c.topics.session_timeout = std::chrono::minutes(5);
  Start();
  const int32_t epoch = Beat().epoch;
  c.Fail();
  c.Advance(std::chrono::minutes(4));
  EXPECT_EQ(Beat(epoch).error, GroupError::kNone);
}

TEST_F(ShareGroupTest, MembersStayWhileNothingCanBeWritten) {
  Start();
  const int32_t epoch = Beat().epoch;
  const size_t appends = c.log().size();
  c.coordinator().TakesRecords(false);
  c.topics.Set("t", 3);
  EXPECT_EQ(Beat(epoch).error, GroupError::kNone);
  EXPECT_EQ(Beat(-1).error, GroupError::kCoordinatorNotAvailable);
  Report(Orders(), {.start = Offset(0)});
  EXPECT_EQ(c.log().size(), appends);
}

TEST_F(ShareGroupTest, AMemberGetsNoNewEpochWithoutItsAssignment) {
  const int32_t old = Beat().epoch;
  Report(Orders());
  ASSERT_GT(Beat(old).epoch, old);
  c.coordinator().TakesRecords(false);
  EXPECT_EQ(Beat(old).epoch, old);
}

TEST_F(ShareGroupTest, OnlyADeletionDiscardsTheProgressOfAPartition) {
  Beat();
  EXPECT_EQ(Orders().at(0).order.kind, share::Order::Kind::kJoin);
  Report(Orders(), {.start = Offset(7), .leader_epoch = 3});
  c.Fail();
  EXPECT_EQ(Orders().at(0).order.leader_epoch, 3);
  Beat(-1);
  c.Ask<DeleteGroupsReply>(DeleteGroups{{"g"}});
  Beat();
  EXPECT_EQ(Orders().at(0).order.kind, share::Order::Kind::kStart);
}

TEST_F(ShareGroupTest, ConsumerGroupsCannotTouchItsOrders) {
  Start();
  Beat(-1);
  EXPECT_EQ(c.Ask<OffsetCommitReply>(CommitOf("t", 0, 99)).partitions.front().error, GroupError::kGroupIdNotFound);
  EXPECT_EQ(c.Ask<OffsetFetchReply>(FetchOf("t", 0)).partitions.front().offset, -1);
  EXPECT_EQ(c.Ask<OffsetDeleteReply>(OffsetDelete{"g", {{"t", {0}}}}).error, GroupError::kGroupIdNotFound);
  EXPECT_EQ(c.Ask<JoinGroupReply>(JoinOf("")).error, GroupError::kInconsistentGroupProtocol);
}

TEST_F(ShareGroupTest, ALastingBacklogIsSharedAndASilentMemberLosesItsPartitions) {
  Start();
  const auto other = [this] { c.Ask<ConsumerGroupHeartbeatReply>(ShareGroupHeartbeat{"g", "other", 0, {{"t"}}}); };
  const auto report = [&](uint64_t lag) {
    other();
    c.Advance(8s);
    Report(Orders(), {.start = Offset(7), .lag = lag});
    return Assigned();
  };
  EXPECT_EQ(report(50), 1U);
  const int32_t epoch = Beat().epoch;
  EXPECT_EQ(report(50), 2U);
  EXPECT_GT(Beat().epoch, epoch);
  EXPECT_EQ(report(0), 2U);
  EXPECT_EQ(report(0), 1U);
  c.Advance(4s);
  EXPECT_EQ(Assigned(), 2U);
  other();
  EXPECT_EQ(Assigned(), 1U);
}

// Partition p has the leader p % 3.
ShareGroup GroupOnThreeLeaders(int members, int32_t partitions) {
  ShareGroup group;
  for (int i = 0; i < members; ++i) group.members[std::to_string(i)].topics = {"t"};
  for (int32_t p = 0; p < partitions; ++p)
    RuntimeOf(group).topics["t"].started.push_back({p, NodeId(static_cast<uint32_t>(p % 3))});
  PlaceMembers(group, Instant());
  return group;
}

TEST(ShareAssignment, EveryPartitionIsUsedAndAMemberHasAsFewLeadersAsPossible) {
  for (int members = 1; members < 25; ++members) {
    for (int32_t partitions = 1; partitions < 100; ++partitions) {
      ShareGroup group = GroupOnThreeLeaders(members, partitions);
      std::set<int32_t> used;
      for (const auto& [id, member] : group.members) {
        const std::vector<int32_t> own = AssignmentOf(group, id).at(0).partitions;
        used.insert(own.begin(), own.end());
        std::set<int32_t> leaders;
        for (const int32_t partition : own) leaders.insert(partition % 3);
        ASSERT_LE(std::ssize(leaders), (members + 2) / members);
      }
      ASSERT_EQ(std::ssize(used), partitions) << members;
    }
  }
}

TEST(ShareAssignment, TheLeaderOfASilentMemberGoesOnlyToASpareOne) {
  ShareGroup group = GroupOnThreeLeaders(3, 3);
  const SharePlacements before = RuntimeOf(group).placements;
  RuntimeOf(group).sessions["0"].overdue.reset();
  PlaceMembers(group, Instant());
  for (const char* id : {"1", "2"}) EXPECT_EQ(RuntimeOf(group).placements.at(id).leaders, before.at(id).leaders);
  group.members["new"].topics = {"t"};
  PlaceMembers(group, Instant());
  EXPECT_EQ(RuntimeOf(group).placements.at("new").leaders, before.at("0").leaders);
}

TEST(ShareAssignment, SpareMembersMoveToTheBacklogAndTheOthersStay) {
  ShareGroup group = GroupOnThreeLeaders(9, 3);
  const SharePlacements before = RuntimeOf(group).placements;
  RuntimeOf(group).topics["t"].started[1] = {1, NodeId(1), true, true};
  PlaceMembers(group, Instant());
  std::vector<int> members(3);
  int moved = 0;
  for (const auto& [id, placement] : RuntimeOf(group).placements) {
    ++members.at(placement.leaders.at(0).value);
    moved += placement.leaders != before.at(id).leaders ? 1 : 0;
  }
  EXPECT_EQ(members, (std::vector{1, 7, 1}));
  EXPECT_EQ(moved, 4);
}

TEST_F(ShareGroupTest, ALinkMovesTheStartUntilAWorkerSubscribes) {
  const TopicId id = c.topics.Find("t").value_or(Topics::Topic()).id;
  const auto copy = [&](int64_t start) {
    c.Ask<CopyOffsetsReply>(CopyOffsets{"g", true, {}, {{"t", id, 0, start}}});
    const Offset ordered = Orders().front().order.start;
    Report(Orders(), {.start = ordered});
    c.Fail();
    return ordered.value;
  };
  EXPECT_EQ(copy(10), 10);
  EXPECT_EQ(copy(20), 20);
  Beat();
  Beat(-1);
  EXPECT_EQ(copy(30), 20);
}

TEST(ShareAssignment, AllMembersGetANeglectedPartition) {
  ShareGroup group = GroupOnThreeLeaders(3, 3);
  RuntimeOf(group).topics["t"].started[1].neglected = true;
  for (const auto& [id, member] : group.members)
    EXPECT_EQ(std::ranges::count(AssignmentOf(group, id).at(0).partitions, 1), 1);
}

TEST(ShareLoad, OnlyRecordsThatCanBeDeliveredDrawMembers) {
  struct Row {
    share::Report report;
    bool backlog;
    bool neglected;
  };
  for (const Row& row : {Row{{.lag = 9}, true, true}, Row{{.lag = 9, .locks = 1}, true, false},
                         Row{{.lag = 9, .exhausted = true}, false, false}}) {
    ShareLoad load;
    for (int i = 0; i < 15; ++i) load.Note(row.report, Instant() + i * kShareLoadInterval);
    EXPECT_EQ(std::pair(load.backlog(), load.neglected()), std::pair(row.backlog, row.neglected));
  }
}

TEST(ShareAssignment, AMemberPausesOnlyWhenItLeavesABusyLeader) {
  ShareGroup group;
  ShareRuntime& runtime = RuntimeOf(group);
  runtime.sessions["m"] = {};
  runtime.loads[{}].Note({.lag = 1, .leader = NodeId(2)}, Instant());
  const auto pause_at = [&](uint32_t leader, Duration time) {
    runtime.placements["m"].leaders = {NodeId(leader)};
    return PauseForMove(group, "m", Instant() + time);
  };
  EXPECT_EQ(pause_at(1, 0s), 0s);
  EXPECT_EQ(pause_at(2, 1s), 0s);
  EXPECT_EQ(pause_at(1, 2s), 1s);
  EXPECT_EQ(pause_at(1, 3s), 0s);
}

TEST(ShareLoad, ALagThatIsAboutToEndMovesNoMember) {
  for (const uint64_t left : {50U, 90U}) {
    ShareLoad load;
    load.Note({.lag = 100}, Instant());
    load.Note({.lag = left}, Instant() + kShareLoadInterval);
    EXPECT_EQ(load.backlog(), left == 90);
  }
}

}  // namespace
}  // namespace chronik::groups
