// SPDX-License-Identifier: Apache-2.0
// Goal: a forced recovery that costs the coordinator its newest records makes it issue no epoch twice, and one that
// costs nothing disturbs no producer. Method: a run of transactions is cut after each of its records.
#include <gtest/gtest.h>

#include <set>
#include <utility>

#include "kernel/txn/test_coordinator.h"

namespace chronik::txn {
namespace {

// The parameter is the client's transaction version.
class TxnRecoveryTest : public testing::TestWithParam<int16_t> {
 protected:
  ProducerAndEpoch Issued(ProducerAndEpoch producer) {
    EXPECT_TRUE(issued_.emplace(producer.id.value, producer.epoch).second)
        << "epoch " << producer.epoch << " of producer " << producer.id.value << " is issued twice";
    return producer;
  }

  ProducerAndEpoch StartProducer(TestCoordinator& c) {
    InitProducerReply reply = c.Init("x");
    if (reply.error == TxnError::kConcurrentTransactions) {
      c.WriteMarkers();
      reply = c.Init("x");
    }
    EXPECT_EQ(reply.error, TxnError::kNone);
    return Issued(reply.producer);
  }

  // Returns what the producer goes on with.
  ProducerAndEpoch Transact(TestCoordinator& c, ProducerAndEpoch producer) {
    EXPECT_EQ(c.Add("x", producer, {{"t", 0}}, GetParam()), TxnError::kNone);
    const EndTransactionReply ended = c.End("x", producer, true, GetParam());
    EXPECT_EQ(ended.error, TxnError::kNone);
    c.WriteMarkers();
    return GetParam() < kBumpsEveryTime ? producer : Issued(ended.producer);
  }

  void RunTwoProducers(TestCoordinator& c) {
    issued_.clear();
    for (int i = 0; i < 2; ++i) Transact(c, Transact(c, StartProducer(c)));
  }

 private:
  std::set<std::pair<int64_t, int16_t>> issued_;
};

TEST_P(TxnRecoveryTest, NoEpochIsIssuedTwiceWhereverTheLogIsCut) {
  TestCoordinator whole;
  RunTwoProducers(whole);
  for (size_t kept = 0; kept <= whole.log().size(); ++kept) {
    SCOPED_TRACE(kept);
    TestCoordinator c;
    RunTwoProducers(c);
    c.Recover(kept);
    c.Fail();  // the next leader has only the records to go by
    Transact(c, Transact(c, StartProducer(c)));
  }
}

TEST_P(TxnRecoveryTest, AProducerGoesOnIfNothingIsLost) {
  TestCoordinator c;
  ProducerAndEpoch producer = StartProducer(c);
  for (int recoveries = 0; recoveries < 3; ++recoveries) {
    ASSERT_EQ(c.Add("x", producer, {{"t", 1}}, GetParam()), TxnError::kNone);
    c.Recover(c.log().size());
    producer = Transact(c, producer);
  }
  Transact(c, producer);
  EXPECT_EQ(c.Describe("x").state, State::kCompleteCommit);
}

TEST_P(TxnRecoveryTest, TheProducerIdIsReplacedOnlyOnce) {
  TestCoordinator c;
  const ProducerAndEpoch before = StartProducer(c);
  c.Recover(c.log().size());
  const ProducerAndEpoch after = c.Init("x", before).producer;
  EXPECT_NE(after.id, before.id);
  EXPECT_EQ(c.Init("x", before).producer, after) << "the response was lost";
  Transact(c, after);
  EXPECT_EQ(StartProducer(c).id, after.id);
}

INSTANTIATE_TEST_SUITE_P(Versions, TxnRecoveryTest, testing::Values(int16_t{0}, kBumpsEveryTime));

}  // namespace
}  // namespace chronik::txn
