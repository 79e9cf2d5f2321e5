// SPDX-License-Identifier: Apache-2.0
// Goal: a streams group's members join, move tasks, are fenced and leave as on Kafka, also across coordinators.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>

#include "features/streams/pure/records.h"
#include "features/streams/pure/status.h"
#include "features/streams/pure/test_application.h"

namespace chronik::streams {
namespace {

using enum groups::GroupError;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

groups::GroupError ErrorOf(const HeartbeatResponse& response) {
  return static_cast<groups::GroupError>(response.error_code);
}

std::vector<StatusCode> CodesOf(const HeartbeatResponse& response) {
  std::vector<StatusCode> codes;
  for (const GroupStatus& status : *response.status) codes.push_back(static_cast<StatusCode>(status.status_code));
  return codes;
}

class StreamsTest : public testing::Test, public TestApplication {
 protected:
  int64_t Committed(int32_t partition) {
    return c.Ask<groups::OffsetFetchReply>(groups::FetchOf("in", partition)).partitions.at(0).offset;
  }

  TestMember a = Member("a");
  TestMember b = Member("b");
};

TEST_F(StreamsTest, TasksWaitForTheInitialDelayAndTheInternalTopics) {
  settings.initial_rebalance_delay = 3s;
  c.topics.Remove("log");
  const HeartbeatReply joined = Send(a.Request());
  a.OnResponse(joined.response);
  EXPECT_THAT(CodesOf(joined.response),
              ElementsAre(StatusCode::kAssignmentDelayed, StatusCode::kMissingInternalTopics));
  EXPECT_THAT(joined.missing_topics, ElementsAre(InternalTopic{"log", 4, 0, {{"cleanup.policy", "compact"}}}));
  EXPECT_FALSE(joined.were_in_use);
  EXPECT_EQ(a.epoch, 1);
  EXPECT_EQ(Described().group_state, "NotReady");

  c.topics.Set("log", 4);
  EXPECT_THAT(CodesOf(Beat(a)), ElementsAre(StatusCode::kAssignmentDelayed));
  EXPECT_EQ(Described().group_state, "Assigning");
  c.Advance(3s);
  EXPECT_THAT(CodesOf(Beat(a)), IsEmpty());
  EXPECT_EQ(a.epoch, 3);
  EXPECT_EQ(a.running.active.size(), 4u);
  EXPECT_EQ(Described().group_state, "Stable");
}

TEST_F(StreamsTest, ATopicThatVanishesUnderMembersWasInUseAlsoAfterTheirRestart) {
  Beat(a);
  c.topics.Remove("log");
  Leave(a);
  c.Fail();
  EXPECT_TRUE(Send(b.Request()).were_in_use);
  c.topics.Set("log", 4);
  Settle(b);
  Leave(b);
  c.topics.Remove("log");
  a.Restart();
  EXPECT_FALSE(Send(a.Request()).were_in_use) << "the reset of a stopped application";
}

TEST_F(StreamsTest, AnEmptyGroupTakesAChangedTopologyAndKeepsItsOffsets) {
  Beat(a);
  Commit(a, 0);
  b.topology = {0, {Reading("0", {"in"}), Reading("1", {"log"})}};
  EXPECT_EQ(ErrorOf(Beat(b)), kInvalidRequest);
  Leave(a);
  Beat(b);
  EXPECT_EQ(b.running.active.size(), 8u);
  EXPECT_EQ(Committed(0), 7);
}

TEST_F(StreamsTest, ATaskMovesOnlyAfterItsOwnerHasReportedItsRevocation) {
  Settle(a);
  Beat(b);
  const int32_t old_epoch = a.epoch;
  Beat(a);
  EXPECT_EQ(a.running.active.size(), 2u);
  EXPECT_EQ(a.epoch, old_epoch);
  EXPECT_EQ(Commit(a, 3), kNone) << "the offsets of a task that it is closing";
  Beat(b);
  EXPECT_TRUE(b.running.empty());
  EXPECT_EQ(Described().group_state, "Reconciling");
  Beat(a);
  Beat(b);
  EXPECT_EQ(b.running.active.size(), 2u);
  EXPECT_EQ(Described().group_state, "Stable");
}

TEST_F(StreamsTest, AssignmentsKeepTheirInterval) {
  settings.assignment_interval = 1s;
  Beat(a);
  EXPECT_THAT(CodesOf(Beat(b)), ElementsAre(StatusCode::kAssignmentDelayed));
  c.Advance(1s);
  Settle(a, b);
  EXPECT_EQ(b.running.active.size(), 2u);
}

TEST_F(StreamsTest, AMemberKeepsATaskWhileItsRoleChanges) {
  settings.standby_replicas = 1;
  Settle(a);
  for (int round = 0; round < 6; ++round) {
    Beat(b);
    Beat(a);
    EXPECT_EQ(a.running.active.size() + a.running.standby.size(), 4u);
  }
  EXPECT_EQ(a.running.standby, b.running.active);
  EXPECT_EQ(b.running.standby, a.running.active);
  Leave(a);
  Beat(b);
  EXPECT_EQ(b.running.active.size(), 4u);
  EXPECT_THAT(b.running.standby, IsEmpty());
}

TEST_F(StreamsTest, ACommitWithAnOlderEpochCountsOnlyForTasksHeldSinceThen) {
  Settle(a, b);
  const TestMember earlier = a;
  const int32_t kept = a.running.active.begin()->partition;
  const int32_t gained = b.running.active.begin()->partition;
  Leave(b);
  Settle(a);
  c.Fail();
  EXPECT_EQ(Commit(earlier, kept), kNone);
  EXPECT_EQ(Commit(earlier, gained), kStaleMemberEpoch);
  EXPECT_EQ(Commit(a, gained), kNone);
  EXPECT_EQ(Commit(b, gained), kUnknownMemberId);
  EXPECT_EQ(c.Ask<groups::OffsetCommitReply>(groups::CommitOf("in", 0, 1)).partitions.at(0).error, kUnknownMemberId);

  const groups::TxnOffsetCommit transactional{earlier.Commit("in", gained, 9), ProducerId(1), 0, "t"};
  EXPECT_EQ(c.Ask<groups::OffsetCommitReply>(transactional).partitions.at(0).error, kIllegalGeneration);
  groups::OffsetFetch fetch = groups::FetchOf("in", kept);
  fetch.member = "a";
  fetch.member_epoch = earlier.epoch;
  EXPECT_EQ(c.Ask<groups::OffsetFetchReply>(fetch).error, kStaleMemberEpoch);
}

TEST_F(StreamsTest, ALostResponseIsRepeated) {
  Settle(a, b);
  Leave(b);
  Send(a.Request());
  a.must_report = true;
  EXPECT_EQ(ErrorOf(Beat(a)), kNone);
  EXPECT_EQ(a.running.active.size(), 4u);
}

TEST_F(StreamsTest, TasksThatWereSentWithinAnEpochAreRepeatedUntilTheyAreReported) {
  Settle(a);
  Beat(b);
  Settle(a);
  for (int lost = 0; lost < 2; ++lost) EXPECT_TRUE(Send(b.Request()).response.active_tasks);
  c.Fail();
  EXPECT_TRUE(Beat(b).active_tasks);
  EXPECT_FALSE(Beat(b).active_tasks);
  EXPECT_EQ(b.running.active.size(), 2u);
}

TEST_F(StreamsTest, SilentAndSlowMembersAreRemoved) {
  Settle(a);
  Beat(b);
  Beat(a);
  a.must_report = false;
  c.Advance(29s);
  EXPECT_EQ(ErrorOf(Beat(a)), kNone);
  c.Advance(1s);
  EXPECT_EQ(ErrorOf(Beat(a)), kUnknownMemberId) << "its rebalance timeout has passed";
  c.Fail();
  c.Advance(44s);
  EXPECT_EQ(Described().members.size(), 1u);
  c.Advance(1s);
  EXPECT_EQ(Described().group_state, "Empty");
}

TEST_F(StreamsTest, ANewCoordinatorKeepsTheGroupsOwnSessionTimeout) {
  c.topics.session_timeout = settings.session_timeout = 5min;
  Settle(a);
  c.Fail();
  c.Advance(299s);
  EXPECT_EQ(Described().group_state, "Stable");
  c.Advance(1s);
  EXPECT_EQ(Described().group_state, "Empty");
}

TEST_F(StreamsTest, AStaticMemberReturnsToItsTasksWithoutARebalance) {
  a.instance = "one";
  Settle(a, b);
  TestMember successor = Member("c", "a");
  successor.instance = "one";
  EXPECT_EQ(ErrorOf(Beat(successor)), kUnreleasedInstanceId);
  Leave(a, -2);
  Beat(successor);
  EXPECT_EQ(successor.running, a.running);
  EXPECT_EQ(successor.epoch, a.epoch);
  EXPECT_EQ(ErrorOf(Beat(a)), kFencedInstanceId);
}

TEST_F(StreamsTest, AShutdownRequestReachesAllMembersUntilTheGroupIsEmpty) {
  Settle(a, b);
  HeartbeatRequest request = a.Request();
  request.member_epoch = -1;
  request.shutdown_application = true;
  Send(request);
  EXPECT_THAT(CodesOf(Beat(b)), ElementsAre(StatusCode::kShutdownApplication));
  Leave(b);
  a.Restart();
  EXPECT_THAT(CodesOf(Beat(a)), IsEmpty());
}

TEST_F(StreamsTest, EndpointsAreSentWhenTheyChangeAndByANewCoordinator) {
  HeartbeatRequest request = a.Request();
  request.user_endpoint = Endpoint{"host", 80};
  const HeartbeatResponse joined = Send(request).response;
  a.OnResponse(joined);
  const HeartbeatResponse::EndpointToPartitions expected{{"host", 80}, {{"in", {0, 1, 2, 3}}}, {}};
  EXPECT_THAT(joined.partitions_by_user_endpoint, testing::Optional(ElementsAre(expected)));
  request = a.Request();
  request.endpoint_information_epoch = joined.endpoint_information_epoch;
  EXPECT_FALSE(Send(request).response.partitions_by_user_endpoint);
  c.Fail();
  EXPECT_THAT(Send(request).response.partitions_by_user_endpoint, testing::Optional(ElementsAre(expected)));
}

TEST_F(StreamsTest, AGroupChangesItsProtocolWhileEmptyAndKeepsItsOffsets) {
  c.Ask<groups::OffsetCommitReply>(groups::CommitOf("in", 0, 5));
  const uint64_t joining = c.Send(groups::JoinOf(""));
  EXPECT_EQ(ErrorOf(Beat(a)), kGroupIdNotFound);
  c.Advance(3s);
  c.Ask<groups::LeaveGroupReply>(groups::LeaveGroup{"g", {{c.TakeAs<groups::JoinGroupReply>(joining)->member, {}}}});
  EXPECT_EQ(ErrorOf(Beat(a)), kNone);
  EXPECT_EQ(c.Ask<groups::JoinGroupReply>(groups::JoinOf("")).error, kInconsistentGroupProtocol);
  c.Fail();
  EXPECT_EQ(c.Ask<groups::ListGroupsReply>(groups::ListGroups{}).groups.at(0).type, "streams");
  EXPECT_EQ(Committed(0), 5);

  Leave(a);
  const uint64_t returning = c.Send(groups::JoinOf(""));
  c.Advance(3s);
  EXPECT_EQ(c.TakeAs<groups::JoinGroupReply>(returning)->error, kNone);
  EXPECT_EQ(Committed(0), 5);
}

TEST_F(StreamsTest, OffsetsAndTheGroupStayWhileItHasMembers) {
  settings.session_timeout = 24h * 30;
  Beat(a);
  Commit(a, 0);
  EXPECT_EQ(c.Ask<groups::DeleteGroupsReply>(groups::DeleteGroups{{"g"}}).groups.at(0).error, kNonEmptyGroup);
  EXPECT_EQ(c.Ask<groups::OffsetDeleteReply>(groups::OffsetDelete{"g", {{"in", {0}}}}).partitions.at(0).error,
            kGroupSubscribedToTopic);
  c.checks_replay = false;
  c.Advance(24h * 8);
  EXPECT_EQ(Committed(0), 7);
  Leave(a);
  c.Advance(10min);
  c.Fail();
  EXPECT_EQ(c.coordinator().group_count(), 0u);
}

TEST_F(StreamsTest, OnAFullDiskMembersStayAndNothingIsWritten) {
  Settle(a);
  Beat(b);
  Beat(a);
  c.coordinator().TakesRecords(false);
  const size_t appends = c.log().size();
  for (int round = 0; round < 10; ++round) {
    c.Advance(10s);
    EXPECT_EQ(ErrorOf(Beat(a)), kCoordinatorNotAvailable);
    Beat(b);
  }
  EXPECT_EQ(c.log().size(), appends);
  c.coordinator().TakesRecords(true);
  Settle(a, b);
  EXPECT_EQ(b.running.active.size(), 2u);
}

TEST(StreamsMemoryTest, GroupsCountTowardsTheBudgetAndGiveItBack) {
  groups::Options options;
  options.max_total_bytes = 1 << 20;
  TestApplication app(options);
  app.c.topics.Set("wide", 5000);
  app.topology = {0, {Reading("0", {"wide"})}};
  TestMember a = app.Member("a");
  EXPECT_THAT(app.Beat(a).status->at(0).status_detail, HasSubstr("broker.memory_budget"));
  TestMember large = app.Member("b", std::string(1 << 20, 'p'));
  EXPECT_EQ(ErrorOf(app.Beat(large)), kGroupMaxSizeReached);
  EXPECT_GT(options.total_bytes->load(), 0u);
  app.Leave(a);
  app.c.Ask<groups::DeleteGroupsReply>(groups::DeleteGroups{{"g"}});
  EXPECT_EQ(options.total_bytes->load(), 0u);
}

struct BadJoin {
  const char* cause;  // a part of the message
  groups::GroupError error;
  std::function<void(HeartbeatRequest&, Subtopology&)> spoil;
};

std::vector<BadJoin> BadJoins() {
  const InternalTopic moved{"moved", 0, 0, {}};
  return {
      {"member id", kInvalidRequest, [](auto& r, auto&) { r.member_id = " "; }},
      {"1000 bytes", kInvalidGroupId, [](auto& r, auto&) { r.group_id.resize(1001, 'g'); }},
      {"instance id", kInvalidRequest, [](auto& r, auto&) { r.instance_id = ""; }},
      {"rebalance timeout", kInvalidRequest, [](auto& r, auto&) { r.rebalance_timeout_ms = -1; }},
      {"empty lists", kInvalidRequest, [](auto& r, auto&) { r.warmup_tasks.reset(); }},
      {"its topology", kInvalidRequest, [](auto& r, auto&) { r.topology.reset(); }},
      {"epoch is negative", kInvalidRequest, [](auto& r, auto&) { r.topology->epoch = -1; }},
      {"only a joining", kInvalidRequest, [](auto& r, auto&) { r.member_epoch = 1; }},
      {"pattern", kInvalidRequest, [](auto&, auto& part) { part.source_topic_regex = {"a.*"}; }},
      {"reads no topic", kStreamsInvalidTopology, [](auto&, auto& part) { part.source_topics.clear(); }},
      {"sets it to 3", kStreamsInvalidTopology,
       [](auto&, auto& part) { part.state_changelog_topics[0].partitions = 3; }},
      {"copartition", kStreamsInvalidTopology, [](auto&, auto& part) { part.copartition_groups = {{{0, 1}, {}, {}}}; }},
      {"two subtopologies", kStreamsInvalidTopology,
       [](auto& r, auto& part) { r.topology->subtopologies.push_back(Subtopology(part)); }},
      {"no subtopology writes", kStreamsInvalidTopology,
       [=](auto&, auto& part) { part.repartition_source_topics = {moved}; }},
      {"loop", kStreamsInvalidTopology, [=](auto&, auto& part) { part = {"0", {}, {}, {}, {"moved"}, {moved}, {}}; }},
      {"the limit is 4194304", kStreamsInvalidTopology,
       [](auto&, auto& part) { part.source_topics.resize(20'000, "in"); }},
      {"too many tasks", kStreamsInvalidTopology, [](auto&, auto& part) { part = Reading("0", {"wide"}); }}};
}

TEST_F(StreamsTest, ABadJoinNamesItsCauseAndLeavesNoGroup) {
  c.topics.Set("wide", 100'000);
  for (const BadJoin& bad : BadJoins()) {
    HeartbeatRequest request = a.Request();
    bad.spoil(request, request.topology->subtopologies[0]);
    const HeartbeatResponse response = Send(request).response;
    EXPECT_EQ(ErrorOf(response), bad.error) << bad.cause;
    EXPECT_THAT(response.error_message.value_or(""), HasSubstr(bad.cause));
    EXPECT_EQ(c.coordinator().group_count(), 0u) << bad.cause;
  }
}

TEST_F(StreamsTest, TheOrderOfCopartitionGroupsAndTheirTopicsDoesNotMatter) {
  for (const char* const name : {"x", "y", "z"}) c.topics.Set(name, 4);
  a.topology = b.topology = {0, {Reading("0", {"in", "x", "y", "z"})}};
  a.topology.subtopologies[0].copartition_groups = {{{0, 1}, {}, {}}, {{2, 3}, {}, {}}};
  b.topology.subtopologies[0].copartition_groups = {{{3, 2}, {}, {}}, {{1, 0}, {}, {}}};
  Beat(a);
  EXPECT_EQ(ErrorOf(Beat(b)), kNone);
}

TEST_F(StreamsTest, ATaskThatIsBeingRevokedIsDescribedWithItsOwner) {
  Settle(a);
  Beat(b);
  Beat(a);
  EXPECT_EQ(Described().members.at(0).assignment.active_tasks.at(0).partitions.size(), 4u);
}

TEST_F(StreamsTest, AMemberThatJoinsAgainWithoutARackHasNone) {
  HeartbeatRequest join = a.Request();
  join.rack_id = "east";
  Send(join);
  Send(a.Request());
  EXPECT_FALSE(Described().members.at(0).rack_id);
}

TEST_F(StreamsTest, AJoinMustFitTheGroup) {
  a.topology.epoch = 1;
  Beat(a);
  EXPECT_THAT(CodesOf(Beat(b)), ElementsAre(StatusCode::kStaleTopology));
  TestMember other = Member("c");
  other.topology = {1, {Reading("0", {"in"})}};
  EXPECT_EQ(ErrorOf(Beat(other)), kInvalidRequest);
  other.topology = a.topology;
  settings.max_group_size = 2;
  EXPECT_EQ(ErrorOf(Beat(other)), kGroupMaxSizeReached);
  a.running.active.insert({"0", 4});
  EXPECT_EQ(ErrorOf(Beat(a)), kInvalidRequest);
  ++b.epoch;
  EXPECT_EQ(ErrorOf(Beat(b)), kFencedMemberEpoch);
}

}  // namespace
}  // namespace chronik::streams
