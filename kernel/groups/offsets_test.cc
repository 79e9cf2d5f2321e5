// SPDX-License-Identifier: Apache-2.0
// Goal: committed offsets are kept, told, deleted and expired as Kafka does it, inside of transactions and outside.
// Method: requests to one coordinator whose log a second one replays (test_coordinator.h).
#include <gtest/gtest.h>

#include "kernel/groups/test_coordinator.h"

namespace chronik::groups {
namespace {

GroupError CommitError(TestCoordinator& c, const OffsetCommit& commit) {
  const auto reply = c.Ask<OffsetCommitReply>(commit);
  EXPECT_EQ(reply.partitions.size(), 1u);
  return reply.partitions.empty() ? GroupError::kNone : reply.partitions[0].error;
}

OffsetFetchReply::Partition FetchOne(TestCoordinator& c, const std::string& topic, int32_t partition,
                                     bool require_stable = false) {
  const auto reply = c.Ask<OffsetFetchReply>(FetchOf(topic, partition, require_stable));
  EXPECT_EQ(reply.partitions.size(), 1u);
  return reply.partitions.empty() ? OffsetFetchReply::Partition{} : reply.partitions[0];
}

TxnOffsetCommit TxnOf(int64_t producer, const std::string& topic, int32_t partition, int64_t offset) {
  return {CommitOf(topic, partition, offset), ProducerId(producer), 4, "id", false};
}

EndTransaction EndOf(int64_t producer, bool commit) { return {ProducerId(producer), 4, 7, commit}; }

// A stable group of one member; its id and generation.
std::pair<std::string, int32_t> StableGroup(TestCoordinator& c, const JoinGroup& join = JoinOf("")) {
  const uint64_t token = c.Send(join);
  c.Advance(3s);
  const auto joined = c.TakeAs<JoinGroupReply>(token);
  EXPECT_TRUE(joined);
  SyncGroup sync;
  sync.group = "g";
  sync.member = joined->member;
  sync.instance = join.instance;
  sync.generation = joined->generation;
  sync.assignments = {{joined->member, "assigned"}};
  EXPECT_EQ(c.Ask<SyncGroupReply>(sync).error, GroupError::kNone);
  return {joined->member, joined->generation};
}

TEST(OffsetCommit, OfAConsumerWithoutAGroupMakesASimpleGroup) {
  TestCoordinator c;
  EXPECT_EQ(CommitError(c, CommitOf("t", 1, 42)), GroupError::kNone);
  const auto fetched = FetchOne(c, "t", 1);
  EXPECT_EQ(fetched.offset, 42);
  EXPECT_EQ(fetched.leader_epoch, 3);
  EXPECT_EQ(fetched.metadata, "m");
  const auto listed = c.Ask<ListGroupsReply>(ListGroups{});
  ASSERT_EQ(listed.groups.size(), 1u);
  EXPECT_EQ(listed.groups[0].state, "Empty");
  EXPECT_EQ(listed.groups[0].protocol_type, "");
}

TEST(OffsetCommit, AnUnknownPartitionIsFetchedAsMinusOne) {
  TestCoordinator c;
  const auto fetched = FetchOne(c, "t", 1);
  EXPECT_EQ(fetched.offset, -1);
  EXPECT_EQ(fetched.leader_epoch, -1);
  EXPECT_EQ(fetched.error, GroupError::kNone);
}

TEST(OffsetCommit, MetadataHasALimitOfItsOwnForEachPartition) {
  TestCoordinator c;
  OffsetCommit commit = CommitOf("t", 1, 42);
  commit.topics[0].partitions[0].metadata = std::string(4096, 'x');
  commit.topics[0].partitions.push_back({2, 43, 3, std::string(4097, 'x')});
  const auto reply = c.Ask<OffsetCommitReply>(commit);
  EXPECT_EQ(reply.partitions[0].error, GroupError::kNone);
  EXPECT_EQ(reply.partitions[1].error, GroupError::kOffsetMetadataTooLarge);
  EXPECT_EQ(FetchOne(c, "t", 1).offset, 42);
  EXPECT_EQ(FetchOne(c, "t", 2).offset, -1);
}

TEST(OffsetCommit, WhatDoesNotFitABatchIsRefused) {
  Options options;
  options.max_append_bytes = 2000;
  TestCoordinator c(options);
  OffsetCommit commit = CommitOf("t", 0, 42);
  for (int32_t partition = 1; partition < 100; ++partition)
    commit.topics[0].partitions.push_back({partition, 42, 3, "m"});
  const auto reply = c.Ask<OffsetCommitReply>(commit);
  ASSERT_EQ(reply.partitions.size(), 100u);
  EXPECT_EQ(reply.partitions.front().error, GroupError::kNone);
  EXPECT_EQ(reply.partitions.back().error, GroupError::kInvalidCommitOffsetSize);
  EXPECT_EQ(FetchOne(c, "t", 0).offset, 42);
  EXPECT_EQ(FetchOne(c, "t", 99).offset, -1);
  EXPECT_EQ(CommitError(c, CommitOf("t", 99, 43)), GroupError::kNone) << "the next one has a batch of its own";
  commit.group = std::string(1001, 'g');
  EXPECT_EQ(c.Ask<OffsetCommitReply>(commit).partitions.front().error, GroupError::kInvalidGroupId);
}

TEST(OffsetCommit, AGroupThatIsLargerThanABatchIsWrittenAnewAllTheSame) {
  Options options;
  options.max_append_bytes = 2000;
  TestCoordinator c(options);
  for (int32_t partition = 0; partition < 100; ++partition) CommitError(c, CommitOf("t", partition, partition));
  ASSERT_TRUE(c.RenewSome());
  EXPECT_GT(c.log().size(), 3u);
  EXPECT_LT(c.log().size(), 20u);
  for (int32_t partition = 0; partition < 100; ++partition) EXPECT_EQ(FetchOne(c, "t", partition).offset, partition);
}

TEST(OffsetCommit, AGroupHoldsSoManyOffsets) {
  Options options;
  options.max_group_offsets = 1;
  TestCoordinator c(options);
  EXPECT_EQ(CommitError(c, CommitOf("t", 1, 42)), GroupError::kNone);
  EXPECT_EQ(CommitError(c, CommitOf("t", 2, 42)), GroupError::kInvalidCommitOffsetSize);
  EXPECT_EQ(CommitError(c, CommitOf("t", 1, 43)), GroupError::kNone);
}

TEST(OffsetCommit, WithAGenerationNeedsTheGroup) {
  TestCoordinator c;
  OffsetCommit commit = CommitOf("t", 1, 42);
  commit.generation = 3;
  commit.member = "m";
  commit.version = 9;
  EXPECT_EQ(CommitError(c, commit), GroupError::kGroupIdNotFound);
  commit.version = 8;
  EXPECT_EQ(CommitError(c, commit), GroupError::kIllegalGeneration);
  commit.group = "";
  commit.generation = -1;
  EXPECT_EQ(CommitError(c, commit), GroupError::kNone);
}

TEST(OffsetCommit, ToAGroupWithMembersNeedsMemberAndGeneration) {
  TestCoordinator c;
  const auto [member, generation] = StableGroup(c);
  OffsetCommit commit = CommitOf("t", 1, 42);
  EXPECT_EQ(CommitError(c, commit), GroupError::kUnknownMemberId);
  commit.member = member;
  commit.generation = generation;
  EXPECT_EQ(CommitError(c, commit), GroupError::kNone);
  commit.generation = generation + 1;
  EXPECT_EQ(CommitError(c, commit), GroupError::kIllegalGeneration);
  commit.generation = generation;
  commit.member = "stranger";
  EXPECT_EQ(CommitError(c, commit), GroupError::kUnknownMemberId);
  commit.member = member;
  commit.instance = "i";
  EXPECT_EQ(CommitError(c, commit), GroupError::kUnknownMemberId);
}

TEST(OffsetCommit, KeepsTheMemberAlive) {
  TestCoordinator c;
  const auto [member, generation] = StableGroup(c);
  OffsetCommit commit = CommitOf("t", 1, 42);
  commit.member = member;
  commit.generation = generation;
  for (int i = 0; i < 5; ++i) {
    c.Advance(8s);
    EXPECT_EQ(CommitError(c, commit), GroupError::kNone);
  }
  c.Advance(11s);
  EXPECT_EQ(CommitError(c, commit), GroupError::kUnknownMemberId);
}

TEST(OffsetCommit, WaitsForTheAssignmentOfItsGeneration) {
  TestCoordinator c;
  const uint64_t token = c.Send(JoinOf(""));
  c.Advance(3s);
  const auto joined = c.TakeAs<JoinGroupReply>(token);
  OffsetCommit commit = CommitOf("t", 1, 42);
  commit.member = joined->member;
  commit.generation = joined->generation;
  EXPECT_EQ(CommitError(c, commit), GroupError::kRebalanceInProgress);
}

TEST(OffsetCommit, OfAnOlderStaticProcessIsFenced) {
  TestCoordinator c;
  const auto [member, generation] = StableGroup(c, StaticJoinOf("i"));
  const auto replaced = c.Ask<JoinGroupReply>(StaticJoinOf("i"));
  EXPECT_EQ(replaced.error, GroupError::kNone);
  OffsetCommit commit = CommitOf("t", 1, 42);
  commit.member = member;
  commit.instance = "i";
  commit.generation = generation;
  EXPECT_EQ(CommitError(c, commit), GroupError::kFencedInstanceId);
}

TEST(OffsetFetch, OfAllTopics) {
  TestCoordinator c;
  CommitError(c, CommitOf("t", 1, 42));
  CommitError(c, CommitOf("s", 0, 7));
  OffsetFetch all;
  all.group = "g";
  const auto reply = c.Ask<OffsetFetchReply>(all);
  ASSERT_EQ(reply.partitions.size(), 2u);
  EXPECT_EQ(reply.partitions[0].topic, "s");
  EXPECT_EQ(reply.partitions[1].offset, 42);
}

TEST(OffsetFetch, ForTheLagAlsoListsThePartitionsWithoutACommit) {
  TestCoordinator c;
  c.topics.Set("s", 2);
  c.topics.Set("t", 5);
  for (const int32_t partition : {1, 2, 4}) CommitError(c, CommitOf("t", partition, 40 + partition));
  CommitError(c, CommitOf("s", 0, 7));
  OffsetFetch all;
  all.group = "g";
  all.with_subscribed = true;
  std::string listed;
  for (const auto& one : c.Ask<OffsetFetchReply>(all).partitions)
    listed += one.topic + std::to_string(one.partition) + "=" + std::to_string(one.offset) + " ";
  EXPECT_EQ(listed, "s0=7 s1=-1 t0=-1 t1=41 t2=42 t3=-1 t4=44 ");
}

TEST(OffsetFetch, NeverTellsWhatIsNotCommittedYet) {
  TestCoordinator c;
  CommitError(c, CommitOf("t", 1, 42));
  OffsetCommit other = CommitOf("t", 1, 12);
  other.group = "another";
  CommitError(c, other);
  c.HoldCommits();
  const uint64_t commit = c.Send(CommitOf("t", 1, 43));
  const uint64_t fetch = c.Send(FetchOf("t", 1));
  OffsetFetch of_other = FetchOf("t", 1);
  of_other.group = "another";
  EXPECT_EQ(c.Ask<OffsetFetchReply>(of_other).partitions[0].offset, 12);  // nothing is under way there
  EXPECT_FALSE(c.Take(commit));
  EXPECT_FALSE(c.Take(fetch));
  c.Commit();
  EXPECT_EQ(c.TakeAs<OffsetFetchReply>(fetch)->partitions[0].offset, 43);
  EXPECT_EQ(c.TakeAs<OffsetCommitReply>(commit)->partitions[0].error, GroupError::kNone);
}

TEST(OffsetFetch, AfterALostAppendTellsTheOldOffset) {
  TestCoordinator c;
  CommitError(c, CommitOf("t", 1, 42));
  c.HoldCommits();
  const uint64_t commit = c.Send(CommitOf("t", 1, 43));
  const uint64_t fetch = c.Send(FetchOf("t", 1));
  c.Fail(GroupError::kNotCoordinator);
  EXPECT_EQ(c.TakeAs<OffsetCommitReply>(commit)->partitions[0].error, GroupError::kNotCoordinator);
  EXPECT_EQ(c.TakeAs<OffsetFetchReply>(fetch)->error, GroupError::kNotCoordinator);
  c.Commit();
  EXPECT_EQ(FetchOne(c, "t", 1).offset, 42);
}

TEST(TxnOffsetCommit, IsPendingUntilTheTransactionCommits) {
  TestCoordinator c;
  CommitError(c, CommitOf("t", 1, 42));
  c.Ask<OffsetCommitReply>(TxnOf(9, "t", 1, 50));
  EXPECT_EQ(c.log().back().producer, ProducerId(9));
  EXPECT_EQ(c.log().back().producer_epoch, 4);
  EXPECT_EQ(FetchOne(c, "t", 1).offset, 42);
  EXPECT_EQ(FetchOne(c, "t", 1, true).error, GroupError::kUnstableOffsetCommit);
  EXPECT_EQ(FetchOne(c, "t", 2, true).error, GroupError::kNone);
  EXPECT_EQ(c.Ask<EndTransactionReply>(EndOf(9, true)).error, GroupError::kNone);
  EXPECT_TRUE(c.log().back().marker->commit);
  EXPECT_EQ(c.log().back().marker->coordinator_epoch, 7);
  EXPECT_EQ(FetchOne(c, "t", 1, true).offset, 50);
}

TEST(TxnOffsetCommit, IsForgottenWhenTheTransactionAborts) {
  TestCoordinator c;
  c.Ask<OffsetCommitReply>(TxnOf(9, "t", 1, 50));
  EXPECT_EQ(c.coordinator().group_count(), 1u);
  c.Ask<EndTransactionReply>(EndOf(9, false));
  EXPECT_EQ(FetchOne(c, "t", 1, true).offset, -1);
  EXPECT_EQ(c.coordinator().group_count(), 0u);
}

TEST(TxnOffsetCommit, OfTwoProducersEndEachByItself) {
  TestCoordinator c;
  c.Ask<OffsetCommitReply>(TxnOf(9, "t", 1, 50));
  c.Ask<OffsetCommitReply>(TxnOf(8, "t", 1, 60));
  c.Ask<EndTransactionReply>(EndOf(9, true));
  EXPECT_EQ(FetchOne(c, "t", 1).offset, 50);
  EXPECT_EQ(FetchOne(c, "t", 1, true).error, GroupError::kUnstableOffsetCommit);
  c.Ask<EndTransactionReply>(EndOf(8, false));
  EXPECT_EQ(FetchOne(c, "t", 1, true).offset, 50);
}

TEST(TxnOffsetCommit, DoesNotUndoALaterCommitOutsideOfIt) {
  TestCoordinator c;
  c.Ask<OffsetCommitReply>(TxnOf(9, "t", 1, 50));
  CommitError(c, CommitOf("t", 1, 70));
  c.Ask<EndTransactionReply>(EndOf(9, true));
  EXPECT_EQ(FetchOne(c, "t", 1).offset, 70);
}

// Of two offsets of one partition the one whose record is later in the log holds, whichever transaction ends first:
// compaction keeps that record only.
TEST(TxnOffsetCommit, TheNewestByItsPlaceInTheLogHolds) {
  TestCoordinator c;
  c.Ask<OffsetCommitReply>(TxnOf(9, "t", 1, 50));
  c.Ask<OffsetCommitReply>(TxnOf(8, "t", 1, 60));
  c.Ask<EndTransactionReply>(EndOf(8, true));
  c.Ask<EndTransactionReply>(EndOf(9, true));
  EXPECT_EQ(FetchOne(c, "t", 1, true).offset, 60);
  c.Ask<OffsetCommitReply>(TxnOf(9, "t", 1, 80));
  CommitError(c, CommitOf("t", 1, 70));
  c.Fail();
  c.Ask<EndTransactionReply>(EndOf(9, true));
  EXPECT_EQ(FetchOne(c, "t", 1, true).offset, 70);
  c.Fail();  // replays the compacted log, too
  EXPECT_EQ(FetchOne(c, "t", 1, true).offset, 70);
}

TEST(TxnOffsetCommit, OfAnOpenTransactionSurvivesAMove) {
  TestCoordinator c;
  c.Ask<OffsetCommitReply>(TxnOf(9, "t", 1, 50));
  c.Fail();
  EXPECT_EQ(FetchOne(c, "t", 1, true).error, GroupError::kUnstableOffsetCommit);
  c.Ask<EndTransactionReply>(EndOf(9, true));
  c.Fail();
  EXPECT_EQ(FetchOne(c, "t", 1, true).offset, 50);
}

TEST(TxnOffsetCommit, ChecksTheMemberIfOneIsNamed) {
  TestCoordinator c;
  const auto [member, generation] = StableGroup(c);
  TxnOffsetCommit commit = TxnOf(9, "t", 1, 50);
  EXPECT_EQ(c.Ask<OffsetCommitReply>(commit).partitions[0].error, GroupError::kNone);  // an old client
  commit.commit.member = "stranger";
  commit.commit.generation = generation;
  EXPECT_EQ(c.Ask<OffsetCommitReply>(commit).partitions[0].error, GroupError::kUnknownMemberId);
  commit.commit.member = member;
  commit.commit.generation = generation + 1;
  EXPECT_EQ(c.Ask<OffsetCommitReply>(commit).partitions[0].error, GroupError::kIllegalGeneration);
  commit.commit.generation = generation;
  EXPECT_EQ(c.Ask<OffsetCommitReply>(commit).partitions[0].error, GroupError::kNone);
  commit.commit.group = "another";
  EXPECT_EQ(c.Ask<OffsetCommitReply>(commit).partitions[0].error, GroupError::kIllegalGeneration);
}

TEST(Renewal, NeedsNoMomentWithoutTransactions) {
  TestCoordinator c;
  CommitError(c, CommitOf("t", 2, 42));
  // Two producers in turn, each with a partition of its own: one's transaction begins before the other's ends.
  const auto write = [&c](int32_t offset) { c.Ask<OffsetCommitReply>(TxnOf(offset % 2, "t", offset % 2, offset)); };
  int32_t offset = 100;
  write(offset);
  while (offset < 110 && (offset < 104 || !c.RenewSome())) {
    write(offset + 1);
    c.Ask<EndTransactionReply>(EndOf(offset++ % 2, true));
  }
  EXPECT_LT(offset, 108);
  c.Ask<EndTransactionReply>(EndOf(offset % 2, false));
  EXPECT_EQ(FetchOne(c, "t", (offset + 1) % 2).offset, offset - 1);
  EXPECT_EQ(FetchOne(c, "t", offset % 2).offset, offset - 2);
  EXPECT_EQ(FetchOne(c, "t", 2).offset, 42);
}

TEST(Renewal, KeepsWhatATransactionReplacesUnlessItCommits) {
  for (const bool commits : {false, true}) {
    TestCoordinator c;
    CommitError(c, CommitOf("t", 0, 42));
    EXPECT_FALSE((c.Ask<OffsetCommitReply>(TxnOf(9, "t", 0, 50)), c.RenewSome())) << "only older records tell of 42";
    c.Ask<EndTransactionReply>(EndOf(9, commits));
    EXPECT_TRUE(c.RenewSome());
    EXPECT_EQ(FetchOne(c, "t", 0).offset, commits ? 50 : 42);
  }
}

TEST(OffsetDelete, RemovesAnOffsetAndWhatIsPendingForIt) {
  TestCoordinator c;
  CommitError(c, CommitOf("t", 1, 42));
  c.Ask<OffsetCommitReply>(TxnOf(9, "t", 1, 50));
  const auto reply = c.Ask<OffsetDeleteReply>(OffsetDelete{"g", {{"t", {1, 2}}}});
  EXPECT_EQ(reply.error, GroupError::kNone);
  EXPECT_EQ(reply.partitions.size(), 2u);
  EXPECT_EQ(c.log().back().records.size(), 1u);  // nothing for what was not there
  EXPECT_EQ(FetchOne(c, "t", 1, true).offset, -1);
  c.Ask<EndTransactionReply>(EndOf(9, true));
  EXPECT_EQ(FetchOne(c, "t", 1, true).offset, -1);
}

TEST(OffsetDelete, IsRefusedForTopicsThatMembersUse) {
  TestCoordinator c;
  CommitError(c, CommitOf("t", 1, 42));
  CommitError(c, CommitOf("s", 1, 42));
  StableGroup(c);
  const auto reply = c.Ask<OffsetDeleteReply>(OffsetDelete{"g", {{"t", {1}}, {"s", {1}}}});
  EXPECT_EQ(reply.partitions[0].error, GroupError::kGroupSubscribedToTopic);
  EXPECT_EQ(reply.partitions[1].error, GroupError::kNone);
  EXPECT_EQ(FetchOne(c, "t", 1).offset, 42);
  EXPECT_EQ(FetchOne(c, "s", 1).offset, -1);
}

TEST(OffsetDelete, IsRefusedIfTheMembersTopicsAreNotKnown) {
  TestCoordinator c;
  JoinGroup join = JoinOf("");
  join.protocol_type = "connect";
  StableGroup(c, join);
  EXPECT_EQ(c.Ask<OffsetDeleteReply>(OffsetDelete{"g", {{"t", {1}}}}).error, GroupError::kNonEmptyGroup);
  EXPECT_EQ(c.Ask<OffsetDeleteReply>(OffsetDelete{"none", {{"t", {1}}}}).error, GroupError::kGroupIdNotFound);
}

TEST(OffsetDelete, IsRefusedWhileItIsNotKnownYetWhichTopicsConsumersUse) {
  TestCoordinator c;
  CommitError(c, CommitOf("s", 1, 42));
  c.Send(JoinOf(""));  // the first rebalance waits for others
  const auto reply = c.Ask<OffsetDeleteReply>(OffsetDelete{"g", {{"s", {1}}}});
  EXPECT_EQ(reply.partitions[0].error, GroupError::kGroupSubscribedToTopic);
  EXPECT_EQ(FetchOne(c, "s", 1).offset, 42);
}

TEST(TopicDeleted, RemovesItsOffsetsInAllGroups) {
  TestCoordinator c;
  CommitError(c, CommitOf("t", 1, 42));
  CommitError(c, CommitOf("s", 1, 43));
  OffsetCommit other = CommitOf("t", 2, 44);
  other.group = "h";
  CommitError(c, other);
  c.Ask<OffsetCommitReply>(TxnOf(9, "t", 3, 50));
  c.Tell(TopicDeleted{"t", TopicId{}});
  EXPECT_EQ(FetchOne(c, "t", 1).offset, -1);
  EXPECT_EQ(FetchOne(c, "s", 1).offset, 43);
  EXPECT_EQ(FetchOne(c, "t", 3, true).error, GroupError::kNone);
  EXPECT_EQ(c.coordinator().group_count(), 1u);
}

OffsetCommit CommitFor(const TestCoordinator& c, const std::string& topic, int32_t partition, int64_t offset) {
  OffsetCommit commit = CommitOf(topic, partition, offset);
  commit.topics[0].id = c.topics.Find(topic)->id;
  return commit;
}

TEST(TopicDeleted, SparesWhatWasCommittedForAnotherOfTheSameName) {
  TestCoordinator c;
  c.topics.Set("t", 1);
  const TopicId old = c.topics.Find("t")->id;
  CommitError(c, CommitFor(c, "t", 0, 42));
  c.topics.Remove("t");
  c.topics.Set("t", 1);
  CommitError(c, CommitFor(c, "t", 0, 7));
  c.Tell(TopicDeleted{"t", old});
  EXPECT_EQ(FetchOne(c, "t", 0).offset, 7);
}

TEST(Orphans, OffsetsOfTopicsThatWentWhileNobodyCoordinatedGo) {
  TestCoordinator c;
  c.topics.Set("kept", 1);
  c.topics.Set("gone", 1);
  c.topics.Set("made again", 1);
  for (const char* topic : {"kept", "gone", "made again"}) CommitError(c, CommitFor(c, topic, 0, 42));
  EXPECT_FALSE(c.coordinator().HasOrphans());
  c.topics.Remove("gone");
  c.topics.Remove("made again");
  c.topics.Set("made again", 1);
  c.Fail();
  EXPECT_TRUE(c.coordinator().HasOrphans());
  c.Tell(DropOrphans{});
  EXPECT_FALSE(c.coordinator().HasOrphans());
  EXPECT_EQ(FetchOne(c, "kept", 0).offset, 42);
  EXPECT_EQ(FetchOne(c, "gone", 0).offset, -1);
  EXPECT_EQ(FetchOne(c, "made again", 0).offset, -1);
  EXPECT_EQ(c.log().back().records.size(), 2u);  // tombstones
}

TEST(Orphans, WhatThisCoordinatorTookIsNone) {
  TestCoordinator c;
  c.Tell(DropOrphans{});
  CommitError(c, CommitOf("not known here yet", 0, 42));
  c.Tell(DropOrphans{});
  EXPECT_EQ(FetchOne(c, "not known here yet", 0).offset, 42);
}

TEST(OffsetFetch, ByIdTellsNothingOfAnotherTopicOfTheSameName) {
  TestCoordinator c;
  c.topics.Set("t", 1);
  CommitError(c, CommitFor(c, "t", 0, 42));
  OffsetFetch fetch = FetchOf("t", 0);
  fetch.topics->front().id = c.topics.Find("t")->id;
  EXPECT_EQ(c.Ask<OffsetFetchReply>(fetch).partitions[0].offset, 42);
  fetch.topics->front().id->bytes[15] ^= 1;
  EXPECT_EQ(c.Ask<OffsetFetchReply>(fetch).partitions[0].offset, -1);
}

TEST(Expiry, OffsetsOfASimpleGroupExpireByTheirCommitTime) {
  TestCoordinator c;
  CommitError(c, CommitOf("t", 1, 42));
  c.Advance(24h * 3);
  CommitError(c, CommitOf("t", 2, 42));
  c.Advance(24h * 4 - 1h);
  EXPECT_EQ(FetchOne(c, "t", 1).offset, 42);
  c.Advance(1h + 10min);
  EXPECT_EQ(FetchOne(c, "t", 1).offset, -1);
  EXPECT_EQ(FetchOne(c, "t", 2).offset, 42);
  c.Advance(24h * 3);
  EXPECT_EQ(c.coordinator().group_count(), 0u);
}

TEST(Expiry, OffsetsOfAnEmptyGroupExpireByTheTimeSinceItIsEmpty) {
  TestCoordinator c;
  const auto [member, generation] = StableGroup(c);
  OffsetCommit commit = CommitOf("t", 1, 42);
  commit.member = member;
  commit.generation = generation;
  CommitError(c, commit);
  for (Duration gone = 0s; gone < 24h * 8; gone += 9s) {
    c.checks_replay = false;
    c.Advance(9s);
    ASSERT_EQ(c.Ask<HeartbeatReply>(Heartbeat{"g", member, {}, generation}).error, GroupError::kNone);
  }
  c.checks_replay = true;
  EXPECT_EQ(FetchOne(c, "t", 1).offset, 42);  // long ago, but a member is subscribed to it
  c.Ask<LeaveGroupReply>(LeaveGroup{"g", {{member, std::nullopt}}});
  c.Advance(24h * 7 - 1h);
  EXPECT_EQ(FetchOne(c, "t", 1).offset, 42);
  c.Advance(1h + 20min);
  EXPECT_EQ(FetchOne(c, "t", 1).offset, -1);
  EXPECT_EQ(c.coordinator().group_count(), 0u);
  EXPECT_TRUE(std::holds_alternative<ClassicGroupRecord>(c.LastRecords().back()));  // its tombstone
}

TEST(Expiry, OffsetsOfTopicsThatNoMemberUsesExpire) {
  TestCoordinator c;
  CommitError(c, CommitOf("s", 1, 41));
  CommitError(c, CommitOf("t", 1, 42));
  JoinGroup join = JoinOf("");
  join.session_timeout = 30min;
  const auto [member, generation] = StableGroup(c, join);
  for (int i = 0; i < 7 * 24 * 3 + 2; ++i) {
    c.Advance(20min);
    ASSERT_EQ(c.Ask<HeartbeatReply>(Heartbeat{"g", member, {}, generation}).error, GroupError::kNone);
  }
  EXPECT_EQ(FetchOne(c, "s", 1).offset, -1);
  EXPECT_EQ(FetchOne(c, "t", 1).offset, 42);
}

// The keys whose newest record is not a tombstone: what compaction cannot forget.
std::set<std::string> KeysThatStay(const TestCoordinator& c) {
  std::set<std::string> keys;
  for (const Append& append : c.log()) {
    for (const EncodedRecord& record : append.records) {
      keys.erase(record.key);
      if (record.value) keys.insert(record.key);
    }
  }
  return keys;
}

TEST(Tombstones, ADeletedGroupLeavesNothing) {
  TestCoordinator c;
  c.topics.Set("t", 2);
  const auto [member, generation] = StableGroup(c);
  c.Ask<OffsetCommitReply>(TxnOf(9, "t", 1, 50));
  c.Ask<LeaveGroupReply>(LeaveGroup{"g", {{member, std::nullopt}}});
  CommitError(c, CommitOf("t", 0, 42));
  EXPECT_EQ(KeysThatStay(c).size(), 3u);
  EXPECT_EQ(c.Ask<DeleteGroupsReply>(DeleteGroups{{"g"}}).groups[0].error, GroupError::kNone);
  EXPECT_EQ(KeysThatStay(c), (std::set<std::string>{}));

  ConsumerGroupHeartbeat beat{
      "g", "m", 0, {}, {}, {"client", "/host"}, 60s, {}, "t.*", {}, std::vector<TopicPartitions>()};
  EXPECT_EQ(c.Ask<ConsumerGroupHeartbeatReply>(beat).error, GroupError::kNone);
  beat.epoch = -1;
  EXPECT_EQ(c.Ask<ConsumerGroupHeartbeatReply>(beat).error, GroupError::kNone);
  EXPECT_FALSE(KeysThatStay(c).empty());
  EXPECT_EQ(c.Ask<DeleteGroupsReply>(DeleteGroups{{"g"}}).groups[0].error, GroupError::kNone);
  EXPECT_EQ(KeysThatStay(c), (std::set<std::string>{}));
}

TEST(Tombstones, OffsetsThatAreDeletedOrExpireOrWhoseTopicGoesLeaveNothing) {
  TestCoordinator c;
  for (const int32_t partition : {0, 1}) CommitError(c, CommitOf("deleted", partition, 42));
  CommitError(c, CommitOf("gone", 0, 42));
  c.Ask<OffsetDeleteReply>(OffsetDelete{"g", {{"deleted", {0, 1}}}});
  EXPECT_EQ(KeysThatStay(c).size(), 1u);
  c.Tell(TopicDeleted{"gone", TopicId{}});
  EXPECT_TRUE(KeysThatStay(c).empty());
  CommitError(c, CommitOf("old", 0, 42));
  c.Advance(24h * 7 + 20min);
  EXPECT_TRUE(KeysThatStay(c).empty());
}

TEST(Expiry, ARetentionOfTheCommitItselfCounts) {
  TestCoordinator c;
  OffsetCommit commit = CommitOf("t", 1, 42);
  commit.version = 3;
  commit.retention = 1h;
  CommitError(c, commit);
  c.Advance(50min);
  EXPECT_EQ(FetchOne(c, "t", 1).offset, 42);
  c.Advance(20min);
  EXPECT_EQ(FetchOne(c, "t", 1).offset, -1);
}

TEST(Expiry, SparesWhatATransactionHolds) {
  TestCoordinator c;
  CommitError(c, CommitOf("t", 1, 42));
  c.Ask<OffsetCommitReply>(TxnOf(9, "t", 1, 50));
  c.Advance(24h * 8);
  EXPECT_EQ(FetchOne(c, "t", 1).offset, 42);
}

TEST(Refused, WhoeverFetchesOffsetsLooksForTheCoordinatorAgain) {
  const GroupError unreadable = GroupError::kCoordinatorNotAvailable;
  EXPECT_EQ(std::get<OffsetFetchReply>(Refused(OffsetFetch{}, unreadable)).error, GroupError::kNotCoordinator);
  const GroupError loading = GroupError::kCoordinatorLoadInProgress;
  EXPECT_EQ(std::get<OffsetFetchReply>(Refused(OffsetFetch{}, loading)).error, loading);
}

}  // namespace
}  // namespace chronik::groups
