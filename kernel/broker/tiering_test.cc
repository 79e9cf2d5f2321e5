// SPDX-License-Identifier: Apache-2.0
// Goal: clients cannot tell where a record of a tiered topic is, and retention counts both tiers. Method: whole brokers
// over stores, a network and a sink to order; lookups are compared with those before the records left the disk.
#include "kernel/broker/test_archive.h"

namespace chronik::broker {
namespace {

using std::chrono::seconds;
using testing::HasSubstr;

class TieringTest : public ArchiveFixture {
 protected:
  void FillTheTier(const Configs& more = {}) {
    StartAll();
    Configs configs = Tiered();
    configs.insert(configs.end(), more.begin(), more.end());
    Create(configs);
    Write(60);
    AwaitArchived();
    for (const uint64_t node : {1, 2, 3}) ASSERT_GT(ReplicaAt(node).first_offset(), Offset(50));
  }
  model::ListOffsetOutcome ListOffset(int64_t timestamp) {
    std::optional<model::ListOffsetOutcome> outcome;
    At(1).on(ShardId(0)).data.ListOffsets({{ref_, timestamp}}, [&](auto outcomes) { outcome = outcomes[0]; });
    Until([&] { return outcome.has_value(); });
    return *outcome;
  }
  // For each timestamp: the offset, its timestamp and its leader epoch.
  std::vector<std::tuple<Offset, int64_t, int32_t>> LookUp(const std::vector<int64_t>& timestamps) {
    std::vector<std::tuple<Offset, int64_t, int32_t>> found;
    for (const int64_t timestamp : timestamps) {
      const model::ListOffsetOutcome outcome = ListOffset(timestamp);
      EXPECT_FALSE(outcome.error) << *outcome.error;
      found.emplace_back(outcome.offset, outcome.timestamp_ms, outcome.leader_epoch);
    }
    return found;
  }
  // Runs `work` on the partition's shard of that node.
  void OnPartition(uint64_t at, const std::function<void(partition::Partition&)>& work) {
    const partition::ShardState& shard = At(at).controller().context().shards.of(ref_.group);
    shard.executor.Post([&] { work(*shard.Find(ref_.group)); });
    threads_.Advance(std::chrono::milliseconds(100));
  }
  // Leaves the replicas as a checkpoint from before cluster version 5 does.
  void ForgetSegments() {
    for (const uint64_t node : {1, 2, 3})
      OnPartition(node, [](partition::Partition& replica) { replica.context().retention = {}; });
  }
  int64_t NowMs() const { return network_thread_.WallNow().time_since_epoch().count(); }
};

TEST_F(TieringTest, EveryOffsetIsReadAlsoAtANewLeaderAndAfterARestart) {
  FillTheTier();
  Write(5);
  for (int64_t from = 0; from < end_; from += 7) ExpectWhole(1, from);
  ASSERT_TRUE(Transfer(1, "t", 0, 2).ok());
  ExpectWhole(2);
  for (const uint64_t node : {1, 2, 3}) Stop(node);
  StartAll();
  Until([&] { return Leader(1, "t", 0) != 0; });
  ExpectWhole(Leader(1, "t", 0));
}

TEST_F(TieringTest, AWipedNodeLoadsOnlyTheLocalPartAndServesAll) {
  follower_reads_ = true;
  FillTheTier();
  Stop(3);
  nodes_.at(3)->NewDisk();
  Start(3);
  Until([&] { return At(3).replica(ref_.group) != nullptr && ReplicaAt(3).applied() == ReplicaAt(1).applied(); });
  threads_.Advance(seconds(1));
  EXPECT_GT(ReplicaAt(3).first_offset(), Offset(50));
  ExpectWhole(3);
}

// Node 3 has pulled the state, and next to nothing of the log, when the other replicas are lost.
TEST_F(TieringTest, AForcedRecoveryKeepsTheTierThatTheSurvivorKnows) {
  recovery_bytes_per_second_ = 2000;
  tail_cache_bytes_ = 1000;
  StartAll();
  for (const uint64_t node : {4, 5}) {
    Start(node);
    Until([&] { return Started(node); });
  }
  ref_ = CreateOn("t", {NodeId(4), NodeId(5), NodeId(3)},
                  {{"remote.storage.enable", "true"}, {"local.retention.bytes", "40000"}});
  Until([&] { return Leader(1, "t", 0) == 4; });
  Stop(3);
  Write(200, 4);
  AwaitArchived(4);
  ASSERT_GT(ReplicaAt(4).first_offset(), Offset(50));
  Start(3);
  Until([&] { return At(3).replica(ref_.group) != nullptr && ReplicaAt(3).first_offset() > Offset(50); });
  for (const uint64_t node : {4, 5}) Stop(node);
  threads_.Advance(seconds(5));
  ASSERT_LT(ReplicaAt(3).log_end_offset(), Offset(200));

  std::optional<Result<model::LeaderInfo>> recovered;
  Command(At(3), &controller::ForcedRecovery::RecoverPartition, "t", PartitionId(0), true,
          [&](auto said) { recovered = std::move(said); });
  Until([&] { return recovered.has_value(); });
  ASSERT_TRUE(recovered->ok()) << recovered->error();
  EXPECT_EQ(ReplicaAt(3).high_watermark(), Offset(200));
  ExpectWhole(3);
}

TEST_F(TieringTest, OffsetsByTimeAreThoseOfTheLocalLog) {
  StartAll();
  Create();
  std::vector<int64_t> timestamps{0, model::kEarliestTimestamp, model::kMaxTimestamp, NowMs() + 1'000'000};
  for (int i = 0; i < 60; ++i) {
    const std::chrono::hours age(i < 25 ? (i * 7) % 5 : 1 + i % 3);  // the newest record is an early one
    timestamps.push_back(NowMs() - std::chrono::milliseconds(age).count());
    ASSERT_FALSE(Produce(1, ref_, ValueAt(end_++), seconds(5), {}, age).error);
  }
  ASSERT_FALSE(DeleteRecords(1, ref_, Offset(7)).error);
  const auto local = LookUp(timestamps);
  ASSERT_FALSE(SetConfig("remote.storage.enable", "true"));
  ASSERT_FALSE(SetConfig("local.retention.bytes", "3000"));
  AwaitArchived();
  ASSERT_GT(ReplicaAt(1).first_offset(), Offset(30));
  EXPECT_EQ(LookUp(timestamps), local);
  EXPECT_EQ(ListOffset(model::kEarliestLocalTimestamp).offset, ReplicaAt(1).first_offset());
  EXPECT_EQ(ListOffset(-5).offset, Offset(59));
}

TEST_F(TieringTest, ReadersGetARetriableErrorAndTheirRecordsLater) {
  FillTheTier();
  SinkIsDown();
  EXPECT_EQ(Fetch(1, ref_, Offset(0)).error->code, ErrorCode::kStorage);
  EXPECT_EQ(ListOffset(0).error->code, ErrorCode::kStorage);
  EXPECT_EQ(ListOffset(model::kEarliestTimestamp).offset, Offset(0));
  sink::TestSink::Bucket kept;
  bucket_.swap(kept);
  fate_ = nullptr;
  EXPECT_EQ(Fetch(1, ref_, Offset(0)).error->code, ErrorCode::kStorage) << "a lost chunk is not out of range";
  bucket_.swap(kept);
  ExpectWhole(1);
}

TEST_F(TieringTest, ASlowSinkHoldsUpNeitherProducersNorTheOtherPartitionsOfAFetch) {
  FillTheTier();
  fate_ = [](Call) { return sink::TestSink::Fate{.delay = seconds(2)}; };
  const Instant asked = network_thread_.Now();
  const model::FetchOutcome early = Fetch(1, ref_, Offset(0));
  EXPECT_FALSE(early.error);
  EXPECT_TRUE(early.records.empty());
  Write(1);
  EXPECT_LT(network_thread_.Now() - asked, seconds(1));
  threads_.Advance(seconds(4));
  EXPECT_FALSE(Fetch(1, ref_, Offset(0)).records.empty());
}

TEST_F(TieringTest, AReadInProgressIsAnsweredWhenTheNodeStops) {
  FillTheTier();
  fate_ = [](Call) { return sink::TestSink::Fate{.delay = seconds(2)}; };
  std::optional<model::ListOffsetOutcome> outcome;
  At(1).on(ShardId(0)).data.ListOffsets({{ref_, 0}}, [&](auto outcomes) { outcome = outcomes[0]; });
  threads_.Run();
  Stop(1);
  ASSERT_TRUE(outcome && outcome->error);
  threads_.Advance(seconds(5));
}

TEST_F(TieringTest, RetentionByAgeKeepsTheTierUntilItsRecordsAreOld) {
  FillTheTier();
  ASSERT_FALSE(SetConfig("segment.ms", "20000"));
  ASSERT_FALSE(SetConfig("retention.ms", "60000"));
  threads_.Advance(seconds(30));
  ExpectWhole(1);
  Write(30);
  threads_.Advance(seconds(40));
  EXPECT_EQ(ListOffset(model::kEarliestTimestamp).offset, Offset(60));
  EXPECT_EQ(Fetch(1, ref_, Offset(59)).error->code, ErrorCode::kOffsetOutOfRange);
  ExpectWhole(1, 60);
  threads_.Advance(seconds(60));
  EXPECT_EQ(ObjectsOfThePartition(), 1U) << "a manifest without chunks";
}

TEST_F(TieringTest, ChunksStayUntilTheirWholeSegmentIsOld) {
  FillTheTier();
  ASSERT_FALSE(SetConfig("retention.ms", "60000"));
  threads_.Advance(seconds(30));
  Write(30);
  threads_.Advance(seconds(40));
  ExpectWhole(1);
  threads_.Advance(seconds(30));
  EXPECT_EQ(ListOffset(model::kEarliestTimestamp).offset, Offset(90));
}

TEST_F(TieringTest, ChunksWithoutSegmentsStayUntilTheySpanOne) {
  FillTheTier({{"segment.ms", "25000"}, {"retention.ms", "60000"}});
  ForgetSegments();
  threads_.Advance(seconds(40));
  Write(30);
  ForgetSegments();
  threads_.Advance(seconds(25));
  ExpectWhole(1);
  threads_.Advance(seconds(20));
  EXPECT_EQ(ListOffset(model::kEarliestTimestamp).offset, Offset(60));
}

TEST_F(TieringTest, RetentionBySizeCountsTheTier) {
  FillTheTier();
  ASSERT_FALSE(SetConfig("retention.exact", "true"));
  ASSERT_FALSE(SetConfig("retention.bytes", "10000"));
  threads_.Advance(seconds(2));
  const int64_t start = ListOffset(model::kEarliestTimestamp).offset.value;
  EXPECT_THAT(end_ - start, testing::AllOf(testing::Ge(10000 / 400), testing::Le(14000 / 350)));
  ExpectWhole(1, start);
}

// Chunks from before cluster version 4 do not say how much of them is acknowledgements.
TEST_F(TieringTest, UnmeasuredChunksOfAQueuePushOutNoRecords) {
  FillTheTier({{"retention.exact", "true"}});
  OnPartition(1, [](partition::Partition& leader) {
    replica::Proposal start;
    start.kind = raft::EntryKind::kShare;
    start.body = share::ProgressTable::StartEntry("g", 1, {Offset(0)});
    EXPECT_TRUE(leader.replica().Propose(std::move(start), replica::WaitFor::kCommitted, [](const Status&) {}).ok());
  });
  for (const uint64_t node : {1, 2, 3}) {
    for (archive::Chunk& chunk : const_cast<archive::Manifest&>(ManifestAt(node)).chunks) chunk.internal_bytes = 0;
  }
  ASSERT_FALSE(SetConfig("retention.bytes", "10000"));
  threads_.Advance(seconds(2));
  EXPECT_EQ(ListOffset(model::kEarliestTimestamp).offset, Offset(0));
  Write(60);
  AwaitArchived();
  threads_.Advance(seconds(2));
  EXPECT_GE(ListOffset(model::kEarliestTimestamp).offset, Offset(60)) << "newer records have reached the limit";
}

TEST_F(TieringTest, TurningItOffKeepsTheRecords) {
  FillTheTier();
  ASSERT_FALSE(SetConfig("remote.storage.enable", "false"));
  const Offset first = ReplicaAt(1).first_offset();
  Write(40);
  AwaitArchived();
  EXPECT_EQ(ReplicaAt(1).first_offset(), first);
  ExpectWhole(1);
}

TEST_F(TieringTest, AReadOnlyTierIsReadAndTakesNoMoreRecords) {
  FillTheTier();
  EXPECT_THAT(SetConfig("remote.log.copy.disable", "true")->message, HasSubstr("local.retention.bytes must be -2"));
  ASSERT_FALSE(SetConfig("local.retention.bytes", "-2"));
  ASSERT_FALSE(SetConfig("remote.log.copy.disable", "true"));
  const Offset first = ReplicaAt(1).first_offset();
  Write(40);
  AwaitArchived();
  EXPECT_EQ(ReplicaAt(1).first_offset(), first);
  ExpectWhole(1);
}

TEST_F(TieringTest, TurningItOffDeletesTheTierIfTheTopicAsksForThat) {
  FillTheTier({{"segment.ms", "1"}});
  ASSERT_FALSE(SetConfig("remote.log.delete.on.disable", "true"));
  Write(3);
  threads_.Advance(seconds(1));
  ExpectWhole(1);
  const size_t objects = ObjectsOfThePartition();
  const Offset first = ReplicaAt(1).first_offset();
  ASSERT_FALSE(SetConfig("remote.storage.enable", "false"));
  Write(10);
  threads_.Advance(seconds(60));
  EXPECT_EQ(ListOffset(model::kEarliestTimestamp).offset, first);
  ExpectWhole(1, first.value);
  EXPECT_LT(ObjectsOfThePartition(), objects);
}

TEST_F(TieringTest, TheEndOfTheTierOutlivesARestartAndReachesANewReplica) {
  FillTheTier({{"segment.ms", "1"}});
  ASSERT_FALSE(SetConfig("remote.storage.enable", "false"));
  const Offset first(59);  // Kafka would have the open segment on its disks
  for (const uint64_t node : {1, 2, 3}) Stop(node);
  nodes_.at(3)->NewDisk();
  StartAll();
  Until([&] { return Leader(1, "t", 0) != 0 && Transfer(1, "t", 0, 3).ok(); });
  ASSERT_FALSE(SetConfig("remote.log.delete.on.disable", "true"));
  Until([&] { return Fetch(3, ref_, Offset(end_)).log_start_offset == first; });
  ExpectWhole(3, first.value);
}

TEST_F(TieringTest, TheTierOfAProtectedTopicIsNotDeleted) {
  FillTheTier();
  ASSERT_FALSE(SetConfig("deletion.protection", "true"));
  ASSERT_FALSE(SetConfig("remote.log.delete.on.disable", "true"));
  EXPECT_THAT(SetConfig("remote.storage.enable", "false")->message, HasSubstr("deletion.protection=true"));
  threads_.Advance(seconds(2));
  ExpectWhole(1);
}

TEST_F(TieringTest, ConfigsThatCannotBeKeptAreRefused) {
  without_sink_ = {2};
  StartAll();
  EXPECT_THAT(CreateTopic(2, "a", 1, Tiered())->message, HasSubstr("plugins.snapshot_sink.plugin"));
  Create(Tiered());
  EXPECT_THAT(SetConfig("cleanup.policy", "compact")->message, HasSubstr("does not go with"));
  EXPECT_THAT(SetConfig("remote.copy.lag.bytes", "2")->message, HasSubstr("exceeds the local retention, 1"));
  EXPECT_THAT(SetConfig("retention.bytes", "0")->message, HasSubstr("local.retention.bytes is 1"));
}

}  // namespace
}  // namespace chronik::broker
