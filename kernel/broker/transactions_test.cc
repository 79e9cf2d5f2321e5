// SPDX-License-Identifier: Apache-2.0
// Goal: what is open and what was aborted goes with a partition to whoever leads it next, also to one that got it with
// a snapshot; no marker ends what it is not meant for, and one reaches the leader on another node. Method: whole
// brokers over stores and a network to order; the test is the coordinator, but for the last.
#include <gmock/gmock.h>

#include "kernel/broker/test_cluster.h"
#include "kernel/txn/coordinator.h"

namespace chronik::broker {
namespace {

constexpr ProducerId kPid{4000};

class EverythingIsRight final : public partition::TransactionCoordinators {
 public:
  explicit EverythingIsRight(Executor& executor) : executor_(executor) {}
  void AskTransaction(ShardId, model::TransactionQuestion, Callback<Status> done) override {
    ++questions;
    executor_.Post([done = std::move(done)]() mutable { done({}); });
  }
  int questions = 0;

 private:
  Executor& executor_;
};

class ClusterTransactionsTest : public ClusterTest {
 protected:
  ClusterTransactionsTest() : coordinator_(network_thread_) { coordinators_ = &coordinator_; }

  model::ProduceOutcome Write(uint64_t at, const model::PartitionRef& partition, int16_t epoch, int32_t sequence,
                              ProducerId producer = kPid, bool v2 = true) {
    records::BatchOptions options;
    options.transactional = true;
    options.producer_id = producer;
    options.producer_epoch = epoch;
    options.base_sequence = sequence;
    records::BatchBuilder builder(options);
    builder.Add(nodes_.at(at)->shards[0]->WallNow(), std::nullopt, AsBytes("in a transaction"));
    model::ProduceRequest request;
    request.transaction = {"txn", v2, true};
    request.items.push_back({partition, builder.Build()});
    std::optional<model::ProduceOutcome> outcome;
    nodes_.at(at)->shards[0]->Post([&, this] {
      At(at).on(ShardId(0)).data.Produce(std::move(request), [&](std::vector<model::ProduceOutcome> outcomes) {
        outcome = outcomes[0];
      });
    });
    Until([&] { return outcome.has_value(); }, std::chrono::seconds(40));
    return *outcome;
  }
  std::optional<Error> End(uint64_t at, const model::PartitionRef& partition, int16_t epoch, bool commit,
                           bool epoch_is_new = true) {
    std::optional<std::vector<std::optional<Error>>> outcome;
    nodes_.at(at)->shards[0]->Post([&, this] {
      At(at).markers().WriteMarkersHere(ShardId(0), {{partition, kPid, epoch, 1, commit, epoch_is_new}},
                                        [&](std::vector<std::optional<Error>> errors) { outcome = std::move(errors); });
    });
    Until([&] { return outcome.has_value(); });
    return outcome->at(0);
  }
  model::FetchOutcome FetchCommitted(uint64_t at, const model::PartitionRef& partition, Offset offset) {
    model::FetchRequest request;
    request.max_wait = std::chrono::milliseconds(0);
    request.items.push_back({.partition = partition, .offset = offset, .read_committed = true});
    std::optional<model::FetchOutcome> outcome;
    nodes_.at(at)->shards[0]->Post([&, this] {
      At(at).on(ShardId(0)).data.Fetch(std::move(request), [&](std::vector<model::FetchOutcome> outcomes) {
        outcome = std::move(outcomes[0]);
      });
    });
    Until([&] { return outcome.has_value(); });
    return std::move(*outcome);
  }

  template <class Reply>
  Reply Ask(uint64_t at, txn::Request request) {
    std::optional<txn::Response> answer;
    nodes_.at(at)->shards[0]->Post([&, this] {
      At(at)
          .on(ShardId(0))
          .transactions.AskTransactionCoordinator("txn", std::move(request),
                                                  [&](txn::Response response) { answer = std::move(response); });
    });
    Until([&] { return answer.has_value(); });
    return std::get<Reply>(*answer);
  }

  // The node that coordinates "txn".
  uint64_t Coordinator() {
    std::optional<Status> prepared;
    At(1).on(ShardId(0)).transactions.PrepareTransactions([&](const Status& status) { prepared = status; });
    Until([&] { return prepared.has_value(); });
    EXPECT_TRUE(prepared->ok());
    const model::PartitionRef coordinating = *At(1).on(ShardId(0)).transactions.TransactionCoordinatorOf("txn");
    const auto leader = [&] { return At(1).on(ShardId(0)).cluster.leader(coordinating.group).leader.value; };
    Until([&] { return leader() != 0; });
    return leader();
  }

  EverythingIsRight coordinator_;
};

TEST_F(ClusterTransactionsTest, AMarkerIsNotCompressedWithItsTopic) {
  StartAll();
  ASSERT_FALSE(CreateTopic(1, "t", 1, {{"compression.type", "zstd"}}));
  const model::PartitionRef ref = Ref(1, "t", 0);
  const uint64_t leader = Leader(1, "t", 0);
  ASSERT_FALSE(Write(leader, ref, 0, 0).error);
  ASSERT_FALSE(End(leader, ref, 1, true));
  const Bytes batches = Fetch(leader, ref, Offset(0)).records.Flatten();
  const auto data = records::BatchView::Parse(batches);
  EXPECT_EQ(data->codec(), records::Codec::kZstd);
  EXPECT_EQ(records::BatchView::Parse(batches.view().subspan(data->size()))->codec(), records::Codec::kNone);
  ASSERT_TRUE(Transfer(1, "t", 0, leader % 3 + 1).ok());
  EXPECT_EQ(FetchCommitted(leader % 3 + 1, ref, Offset(0)).last_stable_offset, Offset(2));
}

TEST_F(ClusterTransactionsTest, TheNextLeaderKnowsWhatIsOpenAndWhatWasAborted) {
  StartAll();
  ASSERT_FALSE(CreateTopic(1, "t", 1));
  const model::PartitionRef ref = Ref(1, "t", 0);
  const uint64_t leader = Leader(1, "t", 0);
  const uint64_t next = leader % 3 + 1;
  ASSERT_FALSE(Write(leader, ref, 0, 0).error);
  EXPECT_EQ(End(next, ref, 1, false)->code, ErrorCode::kNotLeader);
  ASSERT_FALSE(End(leader, ref, 1, false));
  EXPECT_EQ(Write(leader, ref, 1, 0).base_offset, Offset(2));
  ASSERT_FALSE(Produce(leader, ref, "behind").error);
  ASSERT_TRUE(Transfer(1, "t", 0, next).ok());
  threads_.Advance(std::chrono::milliseconds(100));
  const model::FetchOutcome committed = FetchCommitted(next, ref, Offset(0));
  EXPECT_EQ(committed.last_stable_offset, Offset(2));
  EXPECT_EQ(committed.high_watermark, Offset(4));
  ASSERT_EQ(committed.aborted.size(), 1u);
  EXPECT_EQ(committed.aborted[0].last_offset, Offset(1));
  const int asked = coordinator_.questions;
  EXPECT_EQ(Write(next, ref, 1, 1).base_offset, Offset(4));
  EXPECT_EQ(coordinator_.questions, asked) << "the transaction is open here";
  ASSERT_FALSE(End(next, ref, 2, true));
  EXPECT_EQ(FetchCommitted(next, ref, Offset(2)).last_stable_offset, Offset(6));
}

TEST_F(ClusterTransactionsTest, HealthNamesAHangingTransactionUntilItIsAborted) {
  using std::chrono::seconds;
  adjust_ = [](model::Settings& settings, BrokerNode::Environment&) { settings.transactions.max_timeout = seconds(5); };
  const auto warnings = [this] {
    std::optional<model::ClusterReport> cluster;
    At(3).admin().DescribeConfirmedCluster([&](model::ClusterReport report) { cluster = std::move(report); });
    Until([&] { return cluster.has_value(); });
    std::vector<std::string> found;
    for (const model::MemberReport& member : cluster->members) {
      for (const model::Finding& finding : member.findings) found.push_back(finding.kind + ": " + finding.message);
    }
    return found;
  };
  StartAll();
  const model::PartitionRef ref = CreateOn("t", {NodeId(1), NodeId(2), NodeId(3)});
  ASSERT_FALSE(Produce(1, ref, "before").error);
  ASSERT_FALSE(Write(1, ref, 0, 0).error);
  threads_.Advance(seconds(55));
  ASSERT_TRUE(Transfer(1, "t", 0, 2).ok());
  EXPECT_THAT(warnings(), testing::IsEmpty());
  threads_.Advance(seconds(15));
  EXPECT_THAT(warnings(), testing::ElementsAre(
                              testing::StartsWith("hanging_transaction: partition t-0: the transaction at offset 1 ")));
  ASSERT_FALSE(End(Leader(1, "t", 0), ref, 1, false));
  threads_.Advance(seconds(3));
  EXPECT_THAT(warnings(), testing::IsEmpty());
}

TEST_F(ClusterTransactionsTest, AMarkerThatComesAgainLateEndsNoLaterTransaction) {
  StartAll();
  ASSERT_FALSE(CreateTopic(1, "t", 1));
  const model::PartitionRef ref = Ref(1, "t", 0);
  const uint64_t leader = Leader(1, "t", 0);
  ASSERT_FALSE(Write(leader, ref, 0, 0).error);
  ASSERT_FALSE(End(leader, ref, 1, true));
  EXPECT_FALSE(End(leader, ref, 1, true)) << "it is there already";
  ASSERT_EQ(Write(leader, ref, 1, 0).base_offset, Offset(2));
  const auto late = End(leader, ref, 1, true);
  EXPECT_EQ(FetchCommitted(leader, ref, Offset(0)).last_stable_offset, Offset(2)) << "it ended what is open";
  ASSERT_TRUE(late.has_value());
  EXPECT_EQ(late->code, ErrorCode::kInvalidProducerEpoch);
  EXPECT_FALSE(End(leader, ref, 2, true));
  EXPECT_EQ(FetchCommitted(leader, ref, Offset(0)).last_stable_offset, Offset(4));
}

TEST_F(ClusterTransactionsTest, WithV1EachMarkerEndsWhatIsOpen) {
  StartAll();
  ASSERT_FALSE(CreateTopic(1, "t", 1));
  const model::PartitionRef ref = Ref(1, "t", 0);
  const uint64_t leader = Leader(1, "t", 0);
  for (int32_t i = 0; i < 3; ++i) {
    ASSERT_EQ(Write(leader, ref, 0, i, kPid, false).base_offset, Offset(2 * i));
    EXPECT_FALSE(End(leader, ref, 0, true, false));
    EXPECT_EQ(FetchCommitted(leader, ref, Offset(0)).last_stable_offset, Offset(2 * i + 2));
  }
}

TEST_F(ClusterTransactionsTest, ASnapshotBringsThem) {
  StartAll();
  ASSERT_FALSE(CreateTopic(1, "t", 1));
  const model::PartitionRef ref = Ref(1, "t", 0);
  const uint64_t leader = Leader(1, "t", 0);
  const uint64_t away = leader % 3 + 1;
  ASSERT_FALSE(Produce(leader, ref, "seen by all").error);
  Until([&] { return Partitions(away, "t")->at(0).local->applied_index >= LogIndex(2); });
  Stop(away);
  for (int i = 0; i < 7; ++i) ASSERT_FALSE(Produce(leader, ref, "missed").error);
  ASSERT_EQ(Write(leader, ref, 0, 0).base_offset, Offset(8));
  ASSERT_FALSE(End(leader, ref, 1, false));
  ASSERT_EQ(Write(leader, ref, 1, 0).base_offset, Offset(10));
  EXPECT_EQ(DeleteRecords(leader, ref, Offset(12)).error->code, ErrorCode::kOffsetOutOfRange);
  ASSERT_FALSE(DeleteRecords(leader, ref, Offset(8)).error);
  Until([&] { return Partitions(leader, "t")->at(0).local->first_index > LogIndex(5); });
  Start(away);
  Until([&] { return Started(away); });
  ASSERT_FALSE(Produce(leader, ref, "after").error);
  Until([&] {
    const auto local = Partitions(away, "t")->at(0).local;
    return local && local->high_watermark == Offset(12);
  });
  ASSERT_TRUE(Transfer(1, "t", 0, away).ok());
  threads_.Advance(std::chrono::milliseconds(100));
  const model::FetchOutcome committed = FetchCommitted(away, ref, Offset(8));
  EXPECT_EQ(committed.last_stable_offset, Offset(10));
  ASSERT_EQ(committed.aborted.size(), 1u);
  EXPECT_EQ(committed.aborted[0].first_offset, Offset(8));
  ASSERT_FALSE(End(away, ref, 2, false));
  EXPECT_EQ(FetchCommitted(away, ref, Offset(8)).aborted.size(), 2u);
}

TEST_F(ClusterTransactionsTest, OnlyACoordinatorThatIsProvenToBeOneRefusesAProducerForGood) {
  StartAll();
  ASSERT_FALSE(CreateTopic(1, "t", 1));
  const uint64_t coordinator = Coordinator();
  const auto producer =
      Ask<txn::InitProducerReply>(coordinator, txn::InitProducer{"txn", std::chrono::seconds(60), {}, {}}).producer;
  const txn::ProducerAndEpoch next{producer.id, static_cast<int16_t>(producer.epoch + 1)};
  const std::set<txn::PartitionName> partitions{{"t", 0}};
  const auto verify = [&](txn::ProducerAndEpoch who) {
    return Ask<txn::VerifyPartitionsReply>(coordinator, txn::VerifyPartitions{"txn", who, partitions});
  };
  EXPECT_EQ(verify(next).error, txn::TxnError::kProducerFenced);
  EXPECT_EQ(verify(producer).missing, partitions);
  CutOff(coordinator);
  std::optional<txn::Response> fenced;
  At(coordinator)
      .on(ShardId(0))
      .transactions.AskTransactionCoordinator("txn", txn::VerifyPartitions{"txn", next, partitions},
                                              [&](txn::Response response) { fenced = std::move(response); });
  const auto missing = verify(producer);
  EXPECT_EQ(missing.error, txn::TxnError::kNotCoordinator) << "its successor may know of a later transaction";
  EXPECT_TRUE(missing.missing.empty());
  ASSERT_TRUE(fenced.has_value());
  EXPECT_EQ(std::get<txn::VerifyPartitionsReply>(*fenced).error, txn::TxnError::kNotCoordinator);
}

TEST_F(ClusterTransactionsTest, AnAbortReachesTheLeaderOnAnotherNode) {
  coordinators_ = nullptr;
  StartAll();
  ASSERT_FALSE(CreateTopic(1, "t", 3));
  const uint64_t coordinator = Coordinator();
  const int32_t partition = Leader(1, "t", 0) == coordinator ? 1 : 0;
  const model::PartitionRef ref = Ref(1, "t", partition);
  const uint64_t leader = Leader(1, "t", partition);
  ASSERT_NE(leader, coordinator);

  const auto producer =
      Ask<txn::InitProducerReply>(coordinator, txn::InitProducer{"txn", std::chrono::seconds(60), {}, {}}).producer;
  ASSERT_FALSE(Write(leader, ref, producer.epoch, 0, producer.id).error);
  EXPECT_EQ(FetchCommitted(leader, ref, Offset(0)).last_stable_offset, Offset(0));
  const auto ended =
      Ask<txn::EndTransactionReply>(coordinator, txn::EndTransaction{"txn", producer, false, txn::kBumpsEveryTime, {}});
  EXPECT_EQ(ended.error, txn::TxnError::kNone);
  Until([&] { return FetchCommitted(leader, ref, Offset(0)).last_stable_offset == Offset(2); });
  EXPECT_EQ(FetchCommitted(leader, ref, Offset(0)).aborted.size(), 1u) << "it is no commit";
}

}  // namespace
}  // namespace chronik::broker
