// SPDX-License-Identifier: Apache-2.0
// Goal: a transaction that a coordinator decided ends on every partition, whatever fails on the way, and outlives the
// broker. Method: a whole broker over a store to order; who writes markers is played by the test.
#include <gtest/gtest.h>

#include "kernel/broker/test_broker.h"
#include "kernel/txn/coordinator.h"

namespace chronik::broker {
namespace {

using std::chrono::seconds;
using txn::TxnError;

constexpr ShardId kHome(0);

// Answers on the shard that asked, as a broker does.
class FakeMarkers final : public partition::TransactionMarkers {
 public:
  explicit FakeMarkers(TestBroker& broker) : broker_(broker) {}
  void WriteMarkersHere(ShardId here, std::vector<model::TransactionMarker> markers,
                        Callback<std::vector<std::optional<Error>>> done) override {
    if (std::exchange(holds_next, false)) {
      held = std::move(done);
      return;
    }
    std::vector<std::optional<Error>> errors;
    for (const model::TransactionMarker& marker : markers) {
      if (failures > 0) {
        --failures;
        errors.push_back(Error{ErrorCode::kNotLeader, "not yet"});
      } else {
        errors.push_back(std::nullopt);
        written.push_back(marker);
      }
    }
    broker_.shards[here.value]->Post(
        [done = std::move(done), errors = std::move(errors)]() mutable { done(std::move(errors)); });
  }
  int failures = 0;
  bool holds_next = false;
  Callback<model::Errors> held;
  std::vector<model::TransactionMarker> written;

 private:
  TestBroker& broker_;
};

class TxnHostTest : public testing::Test {
 protected:
  TxnHostTest() : markers_(broker_) {
    broker_.markers = &markers_;
    CHRONIK_CHECK(broker_.Start()->ok()) << "start";
    topic_ = broker_.CreateTopic("t", 4);
    bool prepared = false;
    broker_.broker->on(kHome).transactions.PrepareTransactions(
        [&prepared](const Status& status) { prepared = status.ok(); });
    broker_.threads.Run();
    CHRONIK_CHECK(prepared) << "no topic for transactions";
  }
  ~TxnHostTest() override { broker_.Stop(); }

  template <class Reply>
  Reply Ask(txn::Request request) {
    std::optional<txn::Response> answer;
    broker_.broker->on(kHome).transactions.AskTransactionCoordinator(
        "x", std::move(request), [&answer](txn::Response response) { answer = std::move(response); });
    broker_.threads.Run();
    CHRONIK_CHECK(answer.has_value()) << "no answer";
    return std::get<Reply>(*answer);
  }
  txn::ProducerAndEpoch Init() {
    const auto reply = Ask<txn::InitProducerReply>(txn::InitProducer{"x", seconds(60), std::nullopt, std::nullopt});
    EXPECT_EQ(reply.error, TxnError::kNone);
    return reply.producer;
  }
  // nullopt: it is so.
  std::optional<ErrorCode> Question(txn::ProducerAndEpoch producer, int32_t partition, bool add) {
    std::optional<Status> answer;
    broker_.broker->verifier().AskTransaction(
        kHome, {"x", producer.id, producer.epoch, topic_->id, PartitionId(partition), add},
        [&answer](Status status) { answer = std::move(status); });
    broker_.threads.Run();
    CHRONIK_CHECK(answer.has_value()) << "no answer";
    return answer->ok() ? std::nullopt : std::optional(answer->error().code);
  }
  TxnError End(txn::ProducerAndEpoch producer, bool commit, int16_t version = txn::kBumpsEveryTime) {
    return Ask<txn::EndTransactionReply>(txn::EndTransaction{"x", producer, commit, version, std::nullopt}).error;
  }
  txn::State State() { return Ask<txn::DescribeTransactionReply>(txn::DescribeTransaction{"x"}).transaction.state; }

  TestBroker broker_;
  FakeMarkers markers_;
  metadata::TopicPtr topic_;
};

TEST_F(TxnHostTest, PartitionsAreAddedAndVerified) {
  const auto producer = Init();
  EXPECT_EQ(Question(producer, 1, false), ErrorCode::kTransactionAbortable);
  EXPECT_EQ(Question(producer, 1, true), std::nullopt);
  EXPECT_EQ(Question(producer, 1, false), std::nullopt);
  EXPECT_EQ(Question({producer.id, 1}, 1, true), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(Question({ProducerId(99999), 0}, 1, true), ErrorCode::kInvalidProducerIdMapping);
}

TEST_F(TxnHostTest, MarkersAreRepeatedUntilAllAreWritten) {
  const auto producer = Init();
  Question(producer, 0, true);
  Question(producer, 3, true);
  markers_.failures = 3;
  EXPECT_EQ(End(producer, true), TxnError::kNone);
  EXPECT_EQ(State(), txn::State::kPrepareCommit);
  broker_.threads.Advance(seconds(1));
  EXPECT_EQ(State(), txn::State::kCompleteCommit);
  ASSERT_EQ(markers_.written.size(), 2u);
  for (const model::TransactionMarker& marker : markers_.written) {
    EXPECT_TRUE(marker.commit);
    EXPECT_EQ(marker.producer_id, producer.id);
    EXPECT_EQ(marker.producer_epoch, producer.epoch + 1);
    EXPECT_EQ(marker.partition.topic, topic_->id);
  }
}

TEST_F(TxnHostTest, TheNextTransactionWaitsForTheMarkersButNotForEver) {
  const auto producer = Init();
  Question(producer, 0, true);
  markers_.holds_next = true;
  ASSERT_EQ(End(producer, true), TxnError::kNone);
  std::optional<Status> answer;
  const auto begin = [&] {
    answer.reset();
    broker_.broker->verifier().AskTransaction(kHome, {"x", producer.id, 1, topic_->id, PartitionId(0), true},
                                              [&answer](Status status) { answer = std::move(status); });
    broker_.threads.Run();
    EXPECT_FALSE(answer.has_value());
  };
  begin();
  broker_.threads.Advance(std::chrono::milliseconds(50));
  EXPECT_EQ(answer.value().error().code, ErrorCode::kConcurrentTransactions);
  begin();
  broker_.shards[kHome.value]->Post([this] { markers_.held(model::Errors(1)); });
  broker_.threads.Run();
  EXPECT_TRUE(answer.value().ok());
}

TEST_F(TxnHostTest, ALocalMarkerThatGetsNoResponseIsRepeated) {
  const auto producer = Init();
  Question(producer, 0, true);
  markers_.holds_next = true;
  EXPECT_EQ(End(producer, true), TxnError::kNone);
  broker_.threads.Advance(model::Settings().commit_rpc_timeout() + seconds(1));
  EXPECT_EQ(State(), txn::State::kCompleteCommit);
  markers_.held(model::Errors(1));  // a late response changes nothing
  EXPECT_EQ(State(), txn::State::kCompleteCommit);
  EXPECT_EQ(markers_.written.size(), 1U);
}

TEST_F(TxnHostTest, ATransactionThatWasDecidedEndsAfterARestart) {
  const auto producer = Init();
  Question(producer, 2, true);
  markers_.failures = 1000;
  EXPECT_EQ(End(producer, false), TxnError::kNone);
  ASSERT_TRUE(broker_.Stop());
  markers_.failures = 0;
  ASSERT_TRUE(broker_.Start()->ok());
  broker_.threads.Advance(seconds(1));
  EXPECT_EQ(State(), txn::State::kCompleteAbort);
  ASSERT_EQ(markers_.written.size(), 1u);
  EXPECT_FALSE(markers_.written[0].commit);
}

TEST_F(TxnHostTest, OnAFullDiskItNotesWhatIsWrittenOnceThereIsRoom) {
  const auto producer = Init();
  Question(producer, 2, true);
  markers_.failures = 1000;
  EXPECT_EQ(End(producer, true), TxnError::kNone);
  broker_.disk.FailClientsWith(CHR_E_NO_SPACE);
  markers_.failures = 0;
  broker_.threads.Advance(seconds(60));
  EXPECT_EQ(State(), txn::State::kPrepareCommit);
  EXPECT_EQ(markers_.written.size(), 2u) << "once before it knew of the disk, and once after";
  EXPECT_EQ(End(producer, true), TxnError::kCoordinatorNotAvailable);
  broker_.disk.FailClientsWith(CHR_OK);
  broker_.threads.Advance(seconds(3));
  EXPECT_EQ(State(), txn::State::kCompleteCommit);
}

TEST_F(TxnHostTest, OnAFullDiskMarkersThatFailedAreTriedAgain) {
  const auto producer = Init();
  Question(producer, 2, true);
  markers_.failures = 1000;
  EXPECT_EQ(End(producer, true), TxnError::kNone);
  broker_.disk.FailClientsWith(CHR_E_NO_SPACE);
  EXPECT_NE(Ask<txn::InitProducerReply>(txn::InitProducer{"y", seconds(60), std::nullopt, std::nullopt}).error,
            TxnError::kNone);
  broker_.threads.Advance(seconds(5));
  markers_.failures = 0;
  broker_.threads.Advance(seconds(1));
  EXPECT_EQ(markers_.written.size(), 1u);
  EXPECT_EQ(State(), txn::State::kPrepareCommit);
  broker_.disk.FailClientsWith(CHR_OK);
  broker_.threads.Advance(seconds(3));
  EXPECT_EQ(State(), txn::State::kCompleteCommit);
  EXPECT_EQ(markers_.written.size(), 1u);
}

TEST_F(TxnHostTest, OneThatTimesOutIsAborted) {
  const auto producer = Init();
  Question(producer, 0, true);
  broker_.threads.Advance(seconds(80));
  EXPECT_EQ(State(), txn::State::kCompleteAbort);
  EXPECT_EQ(Question(producer, 0, true), ErrorCode::kInvalidProducerEpoch);
}

TEST_F(TxnHostTest, APartitionThatIsGoneHoldsNothingUp) {
  const auto producer = Init();
  Question(producer, 0, true);
  std::optional<std::vector<std::optional<Error>>> deleted;
  broker_.broker->on(kHome).topics.DeleteTopics({{topic_->id}}, seconds(5),
                                                [&deleted](auto errors) { deleted = std::move(errors); });
  broker_.threads.Run();
  ASSERT_TRUE(deleted && !deleted->front());
  EXPECT_EQ(End(producer, true), TxnError::kNone);
  broker_.threads.Advance(seconds(1));
  EXPECT_EQ(State(), txn::State::kCompleteCommit);
}

TEST_F(TxnHostTest, MoreThanRaftTakesAtOnceIsWrittenAnew) {
  const std::string topic(32'000, 'x');
  std::vector<txn::ProducerAndEpoch> producers;
  for (int i = 0; i < 800; ++i) {
    const txn::InitProducer init{std::to_string(i), seconds(60), std::nullopt, std::nullopt};
    producers.push_back(Ask<txn::InitProducerReply>(init).producer);
  }
  for (int32_t round = 0; round < 2; ++round) {
    for (size_t i = 0; i < producers.size(); ++i) {  // 25 MB
      const txn::AddPartitions add{std::to_string(i), producers[i], {{topic, round}}};
      ASSERT_EQ(Ask<txn::AddPartitionsReply>(add).error, TxnError::kNone) << i << " of round " << round;
    }
  }
  const model::PartitionRef partition = *broker_.broker->on(kHome).transactions.TransactionCoordinatorOf("x");
  broker_.threads.Advance(seconds(15));
  EXPECT_GT(broker_.broker->replica(partition.group)->first_index(), LogIndex(100));
}

TEST_F(TxnHostTest, ListsWhatItCoordinates) {
  Init();
  std::optional<txn::ListTransactionsReply> list;
  broker_.broker->on(kHome).transactions.ListTransactions(
      {}, [&list](txn::ListTransactionsReply reply) { list = std::move(reply); });
  broker_.threads.Run();
  ASSERT_TRUE(list.has_value());
  ASSERT_EQ(list->transactions.size(), 1u);
  EXPECT_EQ(list->transactions[0].id, "x");
}

// Of many ids that are long.
class ScansTest : public TxnHostTest {
 protected:
  ScansTest() {
    for (int i = 0; i < 100; ++i) {
      const txn::InitProducer init{std::to_string(i) + std::string(900, 'x'), seconds(60), std::nullopt, std::nullopt};
      CHRONIK_CHECK(Ask<txn::InitProducerReply>(init).error == TxnError::kNone) << "init";
    }
  }
  void List(Callback<txn::ListTransactionsReply> done) {
    txn::ListTransactions request;
    request.pattern = *CompileExpression("1.*");
    broker_.broker->on(kHome).transactions.ListTransactions(request, std::move(done));
  }
};

TEST_F(ScansTest, OthersHaveTheirTurn) {
  std::optional<txn::ListTransactionsReply> list;
  List([&list](auto reply) { list = std::move(reply); });
  int turns = 0;
  const std::function<void()> other = [&] {
    ++turns;
    if (!list) broker_.shards[kHome.value]->Post([&other] { other(); });
  };
  other();
  broker_.threads.Run();
  ASSERT_TRUE(list.has_value());
  EXPECT_EQ(list->transactions.size(), 11u);
  EXPECT_GT(turns, 50);
}

TEST_F(ScansTest, ThereAreFewAtATime) {
  std::map<TxnError, int> answers;
  const auto count = [&answers](const txn::ListTransactionsReply& reply) {
    ++answers[reply.error];
    EXPECT_EQ(reply.transactions.size(), reply.error == TxnError::kNone ? 11u : 0u);
  };
  for (int i = 0; i < 20; ++i) List(count);
  broker_.threads.Run();
  EXPECT_EQ(answers, (std::map<TxnError, int>{{TxnError::kNone, 8}, {TxnError::kCoordinatorLoadInProgress, 12}}));
  List(count);
  broker_.threads.Run();
  EXPECT_EQ(answers[TxnError::kNone], 9);
}

TEST_F(ScansTest, EndWithTheBroker) {
  std::optional<txn::ListTransactionsReply> list;
  List([&list](auto reply) { list = std::move(reply); });
  broker_.Stop();
  ASSERT_TRUE(list.has_value());
  EXPECT_EQ(list->error, TxnError::kCoordinatorNotAvailable);
}

}  // namespace
}  // namespace chronik::broker
