// SPDX-License-Identifier: Apache-2.0
// Goal: what a partition does of transactions: nothing gets in that the coordinator does not know of, nobody who reads
// committed data sees what is not decided, and what was decided stays so over a restart. Method: requests against a
// broker whose coordinator of transactions is the test.
#include <list>

#include "kernel/api/test_api.h"
#include "kernel/partition/transactions.h"

namespace chronik::api {
namespace {

using model::TransactionMarker;
using model::TransactionQuestion;

constexpr int64_t kPid = 4000;
constexpr int16_t kLastV1 = 11;  // of Produce
constexpr int16_t kV2 = 12;

// Keeps every question until the test answers it.
class FakeCoordinator final : public partition::TransactionCoordinators {
 public:
  void AskTransaction(ShardId, TransactionQuestion question, Callback<Status> done) override {
    questions.push_back(std::move(question));
    answers_.push_back(std::move(done));
    if (answers_at_once) Answer({});
  }
  void Answer(const Status& status) {
    ASSERT_FALSE(answers_.empty()) << "nobody asks";
    auto done = std::move(answers_.front());
    answers_.pop_front();
    pending_.push_back([done = std::move(done), status]() mutable { done(status); });
  }
  // The answers arrive.
  void Deliver() {
    for (auto& deliver : std::exchange(pending_, {})) deliver();
  }
  size_t waiting() const { return answers_.size(); }

  bool answers_at_once = true;
  std::vector<TransactionQuestion> questions;

 private:
  std::list<Callback<Status>> answers_;
  std::list<UniqueFunction<void()>> pending_;
};

class TransactionsTest : public ApiTest {
 protected:
  void SetUp() override {
    coordinators_ = &coordinator_;
    ApiTest::SetUp();
    CreateTopic("t", 1);
  }
  void Run() {
    for (int i = 0; i < 10; ++i) {
      broker_->threads.Run();
      coordinator_.Deliver();
    }
    broker_->threads.Run();
  }
  static Bytes Of(int64_t producer, int16_t epoch, int32_t sequence, const std::vector<std::string>& values = {"v"},
                  bool transactional = true) {
    records::BatchOptions options;
    options.transactional = transactional;
    options.producer_id = ProducerId(producer);
    options.producer_epoch = epoch;
    options.base_sequence = sequence;
    return Batch(values, options);
  }
  auto BeginProduce(Bytes batch, int16_t version = kV2) {
    auto request = ProduceTo("t", 0, std::move(batch));
    request.transactional_id = "txn";
    return Begin(request, version);
  }
  protocol::ProduceResponse::PartitionProduceResponse Write(Bytes batch, int16_t version = kV2) {
    const auto asked = BeginProduce(std::move(batch), version);
    Run();
    return asked.Get().responses.at(0).partition_responses.at(0);
  }
  model::PartitionRef Ref(const std::string& topic = "t", int32_t partition = 0) {
    const auto found = broker_->image().FindTopic(topic);
    return {found->id, PartitionId(partition), found->partitions[static_cast<size_t>(partition)].group};
  }
  std::optional<Error> End(int16_t epoch, bool commit, int32_t coordinator_epoch = 1, int64_t producer = kPid) {
    return Mark({Ref(), ProducerId(producer), epoch, coordinator_epoch, commit});
  }
  std::optional<Error> Mark(const TransactionMarker& marker) {
    std::optional<std::vector<std::optional<Error>>> outcome;
    broker_->shards[0]->Post([&] {
      broker_->broker->markers().WriteMarkersHere(ShardId(0), {marker},
                                                  [&outcome](auto errors) { outcome = std::move(errors); });
    });
    Run();
    if (!outcome || outcome->size() != 1) {
      ADD_FAILURE() << "no answer to a marker";
      return std::nullopt;
    }
    return outcome->front();
  }
  ErrorCode EndError(int16_t epoch, bool commit, int32_t coordinator_epoch = 1) {
    const auto error = End(epoch, commit, coordinator_epoch);
    EXPECT_TRUE(error);
    return error ? error->code : ErrorCode::kInternal;
  }
  protocol::FetchResponse::PartitionData FetchCommitted(int64_t offset, int16_t version = kFetchVersion) {
    auto request = FetchFrom("t", 0, offset);
    request.isolation_level = 1;
    return OnlyPartition(Reply(request, version));
  }
  int64_t Latest(bool read_committed) {
    protocol::ListOffsetsRequest request;
    request.isolation_level = read_committed ? 1 : 0;
    auto& partition = request.topics.emplace_back();
    partition.name = "t";
    partition.partitions.emplace_back().timestamp = -1;
    return Reply(request, 7).topics.at(0).partitions.at(0).offset;
  }
  static size_t Batches(const protocol::FetchResponse::PartitionData& data) {
    const Bytes all = data.records ? data.records->Flatten() : Bytes();
    size_t count = 0;
    for (ByteView rest = all; !rest.empty(); ++count) rest = rest.subspan(records::BatchView::Parse(rest)->size());
    return count;
  }

  FakeCoordinator coordinator_;
};

TEST_F(TransactionsTest, TheCoordinatorIsAskedOnceInATransaction) {
  EXPECT_EQ(Write(Of(kPid, 0, 0)).error_code, 0);
  EXPECT_EQ(Write(Of(kPid, 0, 1)).base_offset, 1);
  ASSERT_EQ(coordinator_.questions.size(), 1u);
  EXPECT_EQ(coordinator_.questions[0].transactional_id, "txn");
  EXPECT_EQ(coordinator_.questions[0].producer_id, ProducerId(kPid));
  EXPECT_EQ(coordinator_.questions[0].topic, Ref().topic);
  EXPECT_TRUE(coordinator_.questions[0].add);
  EXPECT_FALSE(End(1, true));
  EXPECT_EQ(Write(Of(kPid, 1, 0)).base_offset, 3);
  EXPECT_EQ(coordinator_.questions.size(), 2u);
}

TEST_F(TransactionsTest, AnOldClientsPartitionIsOnlyLookedUp) {
  EXPECT_EQ(Write(Of(kPid, 0, 0), kLastV1).error_code, 0);
  ASSERT_EQ(coordinator_.questions.size(), 1u);
  EXPECT_FALSE(coordinator_.questions[0].add);
}

TEST_F(TransactionsTest, BatchesThatComeMeanwhileWaitInOrder) {
  coordinator_.answers_at_once = false;
  const auto first = BeginProduce(Of(kPid, 0, 0));
  const auto second = BeginProduce(Of(kPid, 0, 1));
  Run();
  EXPECT_FALSE(first.answered());
  EXPECT_FALSE(second.answered());
  EXPECT_EQ(Produce("t", 0, Batch({"of another"})).base_offset, 0) << "nobody else waits";
  coordinator_.Answer({});
  Run();
  EXPECT_EQ(first.Get().responses[0].partition_responses[0].base_offset, 1);
  EXPECT_EQ(second.Get().responses[0].partition_responses[0].base_offset, 2);
  EXPECT_EQ(coordinator_.questions.size(), 1u);
}

TEST_F(TransactionsTest, WhatTheCoordinatorRefusesIsNotWritten) {
  const auto code = [&](ErrorCode said, int16_t version) {
    coordinator_.answers_at_once = false;
    const auto asked = BeginProduce(Of(kPid, 0, 0), version);
    Run();
    coordinator_.Answer(Error{said, "says the test"});
    Run();
    return asked.Get().responses[0].partition_responses[0].error_code;
  };
  EXPECT_EQ(code(ErrorCode::kInvalidTransaction, kV2), Code(KafkaError::kInvalidTxnState));
  EXPECT_EQ(code(ErrorCode::kProducerFenced, kV2), Code(KafkaError::kInvalidProducerEpoch));
  EXPECT_EQ(code(ErrorCode::kTransactionAbortable, kLastV1), Code(KafkaError::kTransactionAbortable));
  EXPECT_EQ(code(ErrorCode::kTransactionAbortable, 10), Code(KafkaError::kInvalidTxnState));
  EXPECT_EQ(code(ErrorCode::kConcurrentTransactions, kLastV1), Code(KafkaError::kNotEnoughReplicas));
  EXPECT_EQ(code(ErrorCode::kNotCoordinator, kV2), Code(KafkaError::kNotEnoughReplicas));
  EXPECT_EQ(Latest(false), 0);
}

TEST_F(TransactionsTest, ATransactionThatComesTooEarlyIsAskedAboutAgain) {
  coordinator_.answers_at_once = false;
  const auto asked = BeginProduce(Of(kPid, 0, 0));
  Run();
  coordinator_.Answer(Error{ErrorCode::kConcurrentTransactions, "the markers of the last one are being written"});
  Run();
  EXPECT_EQ(coordinator_.waiting(), 0u);
  broker_->threads.Advance(std::chrono::milliseconds(20));
  ASSERT_EQ(coordinator_.waiting(), 1u);
  coordinator_.Answer({});
  Run();
  EXPECT_EQ(asked.Get().responses[0].partition_responses[0].error_code, 0);
}

TEST_F(TransactionsTest, AnAnswerOlderThanAMarkerIsNotBelieved) {
  coordinator_.answers_at_once = false;
  const auto late = BeginProduce(Of(kPid, 0, 0));
  Run();
  EXPECT_FALSE(End(1, false));  // the transaction was aborted meanwhile
  coordinator_.Answer({});
  Run();
  ASSERT_EQ(coordinator_.waiting(), 1u) << "asked again";
  coordinator_.Answer({});
  Run();
  EXPECT_EQ(late.Get().responses[0].partition_responses[0].error_code, Code(KafkaError::kInvalidProducerEpoch));
  EXPECT_EQ(Latest(false), 1) << "the marker only";
}

TEST_F(TransactionsTest, ABatchBehindOneThatWasTurnedAwayDoesNotOvertakeIt) {
  coordinator_.answers_at_once = false;
  const auto first = BeginProduce(Of(kPid, 0, 0), kLastV1);
  Run();
  coordinator_.Answer(Error{ErrorCode::kNotCoordinator, "it moved"});
  Run();
  coordinator_.answers_at_once = true;
  EXPECT_EQ(Write(Of(kPid, 0, 1), kLastV1).error_code, Code(KafkaError::kNotLeaderOrFollower)) << "0 comes again";
  EXPECT_EQ(Write(Of(kPid, 0, 0), kLastV1).error_code, 0);
  EXPECT_EQ(Write(Of(kPid, 0, 1), kLastV1).error_code, 0);
}

TEST_F(TransactionsTest, AnEpochOfV2BeginsAtSequenceZero) {
  EXPECT_EQ(Write(Of(kPid, 0, 3)).error_code, Code(KafkaError::kOutOfOrderSequenceNumber));
  EXPECT_EQ(Write(Of(kPid, 0, 0)).error_code, 0);
  EXPECT_FALSE(End(1, true));
  EXPECT_EQ(Write(Of(kPid, 0, 1)).error_code, Code(KafkaError::kInvalidProducerEpoch)) << "a late one";
  EXPECT_EQ(Write(Of(kPid, 1, 1)).error_code, Code(KafkaError::kOutOfOrderSequenceNumber));
  EXPECT_EQ(Write(Of(kPid, 1, 0)).error_code, 0);
}

// Java clients do so when they learn of V2 while they commit.
TEST_F(TransactionsTest, AClientMayGoFromV1ToV2InTheMiddleOfAnEpoch) {
  EXPECT_EQ(Write(Of(kPid, 0, 0), kLastV1).error_code, 0);
  EXPECT_FALSE(End(0, true));
  EXPECT_EQ(Write(Of(kPid, 0, 2)).error_code, Code(KafkaError::kOutOfOrderSequenceNumber));
  EXPECT_EQ(Write(Of(kPid, 0, 1)).error_code, 0);
}

TEST_F(TransactionsTest, ATransactionNeedsItsIdAndKeepsTheProducerInside) {
  auto request = ProduceTo("t", 0, Of(kPid, 0, 0));
  EXPECT_EQ(Reply(request, kV2).responses[0].partition_responses[0].error_code, Code(KafkaError::kInvalidTxnState));
  EXPECT_EQ(Write(Of(kPid, 0, 0)).error_code, 0);
  EXPECT_EQ(Produce("t", 0, Of(kPid, 0, 1, {"v"}, false)).error_code, Code(KafkaError::kInvalidTxnState));
}

TEST_F(TransactionsTest, ReadersOfCommittedDataSeeNothingThatIsOpen) {
  EXPECT_EQ(Produce("t", 0, Batch({"before"})).error_code, 0);
  EXPECT_EQ(Write(Of(kPid, 0, 0, {"a", "b"})).base_offset, 1);
  EXPECT_EQ(Produce("t", 0, Batch({"behind"})).base_offset, 3);
  const auto committed = FetchCommitted(0);
  EXPECT_EQ(committed.last_stable_offset, 1);
  EXPECT_EQ(committed.high_watermark, 4);
  EXPECT_EQ(Batches(committed), 1u);
  EXPECT_EQ(Latest(true), 1);
  EXPECT_EQ(Latest(false), 4);
  EXPECT_EQ(Batches(OnlyPartition(Reply(FetchFrom("t", 0, 0), kFetchVersion))), 3u) << "read_uncommitted sees all";
  EXPECT_FALSE(End(1, true));
  EXPECT_EQ(Batches(FetchCommitted(0)), 4u) << "with the marker";
  EXPECT_EQ(Latest(true), 5);
  ASSERT_TRUE(FetchCommitted(0).aborted_transactions);
  EXPECT_TRUE(FetchCommitted(0).aborted_transactions->empty());
}

TEST_F(TransactionsTest, AbortedTransactionsAreNamedWhereTheyLie) {
  for (const int16_t version : {4, 8, 11, 12}) {
    SCOPED_TRACE(version);
    const int64_t begin = Latest(false);
    const int64_t producer = kPid + version;
    EXPECT_EQ(Write(Of(producer, 0, 0, {"a", "b"})).base_offset, begin);
    EXPECT_FALSE(End(1, false, 1, producer));
    const auto inside = FetchCommitted(begin, version);
    ASSERT_TRUE(inside.aborted_transactions);
    ASSERT_EQ(inside.aborted_transactions->size(), 1u);
    EXPECT_EQ(inside.aborted_transactions->front().producer_id, producer);
    EXPECT_EQ(inside.aborted_transactions->front().first_offset, begin);
    EXPECT_EQ(Produce("t", 0, Batch({"behind"})).error_code, 0);
    const auto behind = FetchCommitted(begin + 3, version);
    EXPECT_EQ(Batches(behind), 1u);
    EXPECT_TRUE(behind.aborted_transactions->empty());
    EXPECT_FALSE(OnlyPartition(Reply(FetchFrom("t", 0, begin), version)).aborted_transactions);
  }
}

TEST_F(TransactionsTest, WhatIsDeletedWhileItIsReadFromTheStoreIsNotTakenForCommitted) {
  EXPECT_EQ(Write(Of(kPid, 0, 0, {"a", "b"})).base_offset, 0);
  EXPECT_FALSE(End(1, false));
  EXPECT_EQ(Produce("t", 0, Batch({"behind"})).base_offset, 3);
  RestartBroker();
  broker_->disk.HoldReads();
  auto request = FetchFrom("t", 0, 0);
  request.isolation_level = 1;
  const auto fetch = Ask(request, kFetchVersion);
  ASSERT_FALSE(fetch.answered()) << "this test is about reads from the store";
  protocol::DeleteRecordsRequest remove;
  remove.timeout_ms = 1000;
  remove.topics.push_back({"t", {{0, 3}}});
  EXPECT_EQ(Reply(remove, 2).topics[0].partitions[0].low_watermark, 3);
  broker_->disk.LetReadsGo();
  Run();
  const auto read = OnlyPartition(fetch.Get());
  EXPECT_EQ(read.error_code, Code(KafkaError::kOffsetOutOfRange));
  EXPECT_EQ(read.log_start_offset, 3);
  EXPECT_EQ(Batches(read), 0u) << "nobody knows any more which of it was aborted";
}

TEST_F(TransactionsTest, AReaderThatWaitsIsWokenByTheEndOfATransaction) {
  EXPECT_EQ(Write(Of(kPid, 0, 0)).error_code, 0);
  auto request = FetchFrom("t", 0, 0, 10000);
  request.isolation_level = 1;
  const auto waits = Begin(request, kFetchVersion);
  Run();
  EXPECT_EQ(Produce("t", 0, Batch({"more"})).error_code, 0);
  EXPECT_FALSE(waits.answered()) << "that is not readable yet";
  EXPECT_FALSE(End(1, true));
  ASSERT_TRUE(waits.answered());
  EXPECT_EQ(Batches(OnlyPartition(waits.Get())), 3u);
}

TEST_F(TransactionsTest, AMarkerIsWrittenOnce) {
  EXPECT_EQ(Write(Of(kPid, 0, 0)).error_code, 0);
  EXPECT_FALSE(End(0, true));
  EXPECT_FALSE(End(0, true));
  EXPECT_EQ(Latest(true), 2);
}

TEST_F(TransactionsTest, AMarkerThatIsRepeatedBeforeItIsOnDiskWaitsForIt) {
  EXPECT_EQ(Write(Of(kPid, 0, 0)).error_code, 0);
  broker_->disk_thread.Hold(true);
  const TransactionMarker marker{Ref(), ProducerId(kPid), 1, 1, false};
  int answers = 0;
  for (int i = 0; i < 2; ++i) {
    broker_->shards[0]->Post([&] {
      broker_->broker->markers().WriteMarkersHere(ShardId(0), {marker}, [&answers](const auto& errors) {
        EXPECT_FALSE(errors[0]);
        ++answers;
      });
    });
  }
  Run();
  EXPECT_EQ(answers, 0);
  broker_->disk_thread.Hold(false);
  Run();
  EXPECT_EQ(answers, 2);
  EXPECT_EQ(Latest(true), 2);
}

TEST_F(TransactionsTest, OldMarkersAreFenced) {
  EXPECT_EQ(Write(Of(kPid, 2, 0)).error_code, 0);
  EXPECT_EQ(EndError(1, true), ErrorCode::kInvalidProducerEpoch);
  EXPECT_FALSE(End(3, true, 7));
  EXPECT_EQ(EndError(3, true, 6), ErrorCode::kTransactionCoordinatorFenced);
  EXPECT_EQ(Latest(true), 2);
}

TEST_F(TransactionsTest, AMarkerWithoutATransactionKeepsLateBatchesOut) {
  EXPECT_FALSE(End(1, false));
  EXPECT_EQ(Latest(true), 1);
  EXPECT_EQ(Write(Of(kPid, 0, 0)).error_code, Code(KafkaError::kInvalidProducerEpoch));
}

TEST_F(TransactionsTest, DeleteRecordsTakesTheBeginningOfAnOpenTransaction) {
  for (const bool commit : {true, false}) {
    const int64_t producer = commit ? kPid : kPid + 1;
    const int64_t first = Write(Of(producer, 0, 0)).base_offset;
    EXPECT_EQ(Write(Of(producer, 0, 1)).base_offset, first + 1);
    protocol::DeleteRecordsRequest request;
    request.topics.push_back({"t", {{0, first + 1}}});
    EXPECT_EQ(Reply(request, 2).topics[0].partitions[0].low_watermark, first + 1);
    RestartBroker();
    EXPECT_EQ(Latest(true), first + 1);
    EXPECT_EQ(FetchCommitted(first + 1).last_stable_offset, first + 1);
    EXPECT_EQ(Batches(FetchCommitted(first + 1)), 0U) << "the rest is still undecided";
    EXPECT_FALSE(End(1, commit, 1, producer));
    const auto read = FetchCommitted(first + 1);
    EXPECT_EQ(Batches(read), 2U);
    EXPECT_EQ(read.aborted_transactions->size(), commit ? 0U : 1U);
  }
}

TEST_F(TransactionsTest, EverythingSurvivesARestart) {
  EXPECT_EQ(Write(Of(kPid, 0, 0)).error_code, 0);
  EXPECT_FALSE(End(1, false));
  EXPECT_EQ(Write(Of(kPid, 1, 0)).base_offset, 2);
  RestartBroker();
  EXPECT_EQ(Latest(true), 2);
  ASSERT_EQ(FetchCommitted(0).aborted_transactions->size(), 1u);
  const size_t asked = coordinator_.questions.size();
  EXPECT_EQ(Write(Of(kPid, 1, 1)).base_offset, 3);
  EXPECT_EQ(coordinator_.questions.size(), asked) << "the transaction is known to be open";
  EXPECT_FALSE(End(2, true));
  EXPECT_EQ(Latest(true), 5);
}

TEST_F(TransactionsTest, ProducersAreDescribed) {
  EXPECT_EQ(Write(Of(kPid, 0, 0)).error_code, 0);
  EXPECT_FALSE(End(1, false, 5));
  EXPECT_EQ(Write(Of(kPid, 1, 0, {"a", "b"})).base_offset, 2);
  protocol::DescribeProducersRequest request;
  request.topics.push_back({"t", {0, 9}});
  const auto response = Reply(request, 0);
  ASSERT_EQ(response.topics.at(0).partitions.size(), 2u);
  ASSERT_EQ(response.topics[0].partitions[0].active_producers.size(), 1u);
  const auto& producer = response.topics[0].partitions[0].active_producers[0];
  EXPECT_EQ(producer.producer_id, kPid);
  EXPECT_EQ(producer.producer_epoch, 1);
  EXPECT_EQ(producer.last_sequence, 1);
  EXPECT_EQ(producer.coordinator_epoch, 5);
  EXPECT_EQ(producer.current_txn_start_offset, 2);
  EXPECT_EQ(response.topics[0].partitions[1].error_code, Code(KafkaError::kUnknownTopicOrPartition));
}

TEST_F(TransactionsTest, AnIdThatIsNamedAgainCostsNothing) {
  protocol::FindCoordinatorRequest find;
  find.key_type = 1;
  find.coordinator_keys = {"x"};
  EXPECT_EQ(Reply(find, 6).coordinators.at(0).error_code, 0);
  protocol::InitProducerIdRequest init;
  init.transactional_id = "x";
  init.transaction_timeout_ms = 60000;
  const int64_t producer = Reply(init, 4).producer_id;
  protocol::AddPartitionsToTxnRequest add;
  for (int i = 0; i < 2; ++i) add.transactions.push_back({"x", producer, 0, false, {{"t", {0}}}});
  const auto added = Reply(add, 4).results_by_transaction;
  ASSERT_EQ(added.size(), 2u);
  EXPECT_EQ(added[0].topic_results.at(0).results_by_partition.at(0).partition_error_code, 0);
  EXPECT_EQ(added[1].topic_results.at(0).results_by_partition.at(0).partition_error_code,
            Code(KafkaError::kInvalidRequest));
  protocol::DescribeTransactionsRequest describe;
  describe.transactional_ids = {"x", "x", "y", "x"};
  const auto described = Reply(describe, 0).transaction_states;
  ASSERT_EQ(described.size(), 2u);
  EXPECT_EQ(described[0].transaction_state, "Ongoing");
  EXPECT_EQ(described[1].transactional_id, "y");
}

// A coordinator of groups, and the transactions that commit offsets with it.
class TransactionalOffsetsTest : public TransactionsTest {
 protected:
  void SetUp() override {
    TransactionsTest::SetUp();
    protocol::FindCoordinatorRequest find;
    find.coordinator_keys = {"g"};
    EXPECT_EQ(Reply(find, 6).coordinators.at(0).error_code, 0);
  }
  int16_t Commit(int16_t epoch, int64_t offset, int16_t version = 5) {
    protocol::TxnOffsetCommitRequest request;
    request.transactional_id = "txn";
    request.group_id = "g";
    request.producer_id = kPid;
    request.producer_epoch = epoch;
    request.topics.push_back({"t", {}, {{0, offset, -1, "note"}}});
    const auto asked = Begin(request, version);
    Run();
    return asked.Get().topics.at(0).partitions.at(0).error_code;
  }
  model::PartitionRef GroupPartition() { return *broker_->broker->on(ShardId(0)).groups.CoordinatorOf("g"); }
  std::optional<Error> EndOffsets(int16_t epoch, bool commit, bool epoch_is_new = false) {
    return Mark({GroupPartition(), ProducerId(kPid), epoch, 1, commit, epoch_is_new});
  }
  struct Found {
    int16_t error;
    int64_t offset;
    friend bool operator==(const Found&, const Found&) = default;
  };
  Found Fetched(bool stable, int16_t version = 9) {
    protocol::OffsetFetchRequest request;
    request.require_stable = stable;
    request.group_id = "g";
    request.topics.emplace().push_back({"t", {0}});
    auto& group = request.groups.emplace_back();
    group.group_id = "g";
    group.topics.emplace().push_back({"t", broker_->image().FindTopic("t")->id, {0}});
    const auto response = Reply(request, version);
    if (version < 8) {
      const auto& p = response.topics.at(0).partitions.at(0);
      return {p.error_code, p.committed_offset};
    }
    const auto& p = response.groups.at(0).topics.at(0).partitions.at(0);
    return {p.error_code, p.committed_offset};
  }
  static Found Unstable() { return {Code(KafkaError::kUnstableOffsetCommit), -1}; }
};

TEST_F(TransactionalOffsetsTest, AMarkerThatComesAgainLateEndsNoLaterTransaction) {
  EXPECT_EQ(Commit(0, 5), 0);
  EXPECT_FALSE(EndOffsets(1, true, true));
  EXPECT_EQ(Commit(1, 9), 0);
  const auto late = EndOffsets(1, true, true);
  ASSERT_TRUE(late);
  EXPECT_EQ(late->code, ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(Fetched(true), Unstable());
  EXPECT_FALSE(EndOffsets(2, false, true));
  EXPECT_EQ(Fetched(true), (Found{0, 5}));
}

TEST_F(TransactionalOffsetsTest, HoldOnceTheTransactionCommits) {
  EXPECT_EQ(Commit(0, 7), 0);
  ASSERT_EQ(coordinator_.questions.size(), 1u);
  EXPECT_TRUE(coordinator_.questions[0].add);
  EXPECT_EQ(coordinator_.questions[0].topic, GroupPartition().topic);
  EXPECT_EQ(coordinator_.questions[0].partition, GroupPartition().partition);
  EXPECT_EQ(Commit(0, 8), 0);
  EXPECT_EQ(coordinator_.questions.size(), 1u) << "once in a transaction";
  EXPECT_EQ(Fetched(false), (Found{0, -1}));
  EXPECT_EQ(Fetched(true), Unstable());
  EXPECT_EQ(Fetched(true, 7), Unstable());
  EXPECT_FALSE(EndOffsets(1, true));
  EXPECT_EQ(Fetched(true), (Found{0, 8}));
  EXPECT_FALSE(EndOffsets(1, true)) << "repeated";
  EXPECT_EQ(Commit(0, 9), Code(KafkaError::kInvalidProducerEpoch)) << "a late one";
}

TEST_F(TransactionalOffsetsTest, AreForgottenIfItAborts) {
  EXPECT_EQ(Commit(0, 7), 0);
  EXPECT_FALSE(EndOffsets(1, false));
  EXPECT_EQ(Fetched(true), (Found{0, -1}));
}

TEST_F(TransactionalOffsetsTest, AreRefusedIfTheCoordinatorRefuses) {
  const auto code = [&](ErrorCode said, int16_t version) {
    coordinator_.answers_at_once = false;
    protocol::TxnOffsetCommitRequest request;
    request.transactional_id = "txn";
    request.group_id = "g";
    request.producer_id = kPid;
    request.topics.push_back({"t", {}, {{0, 1, -1, "note"}}});
    const auto asked = Begin(request, version);
    Run();
    coordinator_.Answer(Error{said, "says the test"});
    Run();
    return asked.Get().topics.at(0).partitions.at(0).error_code;
  };
  EXPECT_EQ(code(ErrorCode::kInvalidTransaction, 3), Code(KafkaError::kInvalidTxnState));
  EXPECT_FALSE(coordinator_.questions.back().add);
  EXPECT_EQ(code(ErrorCode::kTransactionAbortable, 5), Code(KafkaError::kTransactionAbortable));
  EXPECT_EQ(code(ErrorCode::kTransactionAbortable, 3), Code(KafkaError::kInvalidTxnState));
  EXPECT_EQ(code(ErrorCode::kNotCoordinator, 5), Code(KafkaError::kCoordinatorLoadInProgress));
  EXPECT_EQ(Fetched(true), (Found{0, -1}));
}

TEST_F(TransactionalOffsetsTest, TheLogIsCutOffAlthoughOneIsAlwaysOpen) {
  const auto commit = [&](int transaction) {  // 500 kB
    protocol::TxnOffsetCommitRequest request;
    request.transactional_id = "txn" + std::to_string(transaction % 2);
    request.group_id = "g";
    request.producer_id = kPid + transaction % 2;
    request.producer_epoch = static_cast<int16_t>(transaction / 2);
    request.topics.push_back({"t", {}, {{0, transaction, -1, "note"}}});
    auto& many = request.topics.emplace_back();
    many.name = "many";
    for (int32_t p = 0; p < 125; ++p) many.partitions.push_back({p, transaction, -1, std::string(4000, 'm')});
    const auto asked = Begin(request, 5);
    Run();
    EXPECT_EQ(asked.Get().topics.at(1).partitions.at(124).error_code, 0);
  };
  CreateTopic("many", 125);
  commit(0);
  for (int i = 0; i < 80 && !HasFailure(); ++i) {
    commit(i + 1);
    const auto epoch = static_cast<int16_t>(i / 2 + 1);
    EXPECT_FALSE(Mark({GroupPartition(), ProducerId(kPid + i % 2), epoch, 1, true, true}));
  }
  broker_->threads.Advance(std::chrono::seconds(15));
  EXPECT_GT(broker_->broker->replica(GroupPartition().group)->first_index(), LogIndex(20));
  RestartBroker();
  EXPECT_EQ(Fetched(false), (Found{0, 79}));
}

TEST_F(TransactionalOffsetsTest, SurviveARestartAndEndAfterIt) {
  EXPECT_EQ(Commit(0, 7), 0);
  EXPECT_FALSE(EndOffsets(1, true));
  EXPECT_EQ(Commit(1, 8), 0);
  RestartBroker();
  EXPECT_EQ(Fetched(false), (Found{0, 7}));
  EXPECT_EQ(Fetched(true), Unstable());
  EXPECT_FALSE(EndOffsets(2, true));
  EXPECT_EQ(Fetched(true), (Found{0, 8}));
}

TEST_F(TransactionsTest, ListTransactionsTellsOnceWhatItDoesNotKnow) {
  protocol::ListTransactionsRequest request;
  request.state_filters = {"Nonsense", "Ongoing", "Nonsense"};
  EXPECT_EQ(Reply(request, 2).unknown_state_filters, std::vector<std::string>{"Nonsense"});
  request.transactional_id_pattern = "app-.*";
  EXPECT_EQ(Reply(request, 2).error_code, 0);
  for (const char* const refused : {"(", "((\\pL|\\pN){30}){30}"}) {
    request.transactional_id_pattern = refused;
    EXPECT_EQ(Reply(request, 2).error_code, Code(KafkaError::kInvalidRegularExpression)) << refused;
  }
}

}  // namespace
}  // namespace chronik::api
