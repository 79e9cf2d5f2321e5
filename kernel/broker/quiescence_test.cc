// SPDX-License-Identifier: Apache-2.0
// Goal: idle partitions send no messages, and notice every failure about as soon as with heartbeats. Method: whole
// brokers on one virtual clock, with an election timeout of a second. A quiet leader checks its followers after 22 to
// 30 s, so every limit below that proves that the group was woken.
#include "kernel/broker/test_cluster.h"

namespace chronik::broker {
namespace {

class QuiescenceTest : public ClusterTest {
 protected:
  static constexpr std::chrono::seconds kElection{3};  // a follower waits for up to 2.5 timeouts

  void SetUp() override {
    StartAll();
    partition_ = CreateOn("t", {NodeId(1), NodeId(2), NodeId(3)});
    ASSERT_FALSE(Produce(1, partition_, "first").error);
    AwaitQuiet({1, 2, 3});
  }
  bool IsQuiet(uint64_t node) {
    const replica::Replica* const replica = At(node).replica(partition_.group);
    return replica != nullptr && replica->raft() != nullptr && replica->raft()->is_quiet();
  }
  void AwaitQuiet(const std::vector<uint64_t>& nodes) {
    Until([&] { return std::ranges::all_of(nodes, [this](uint64_t node) { return IsQuiet(node); }); },
          std::chrono::seconds(10));
  }
  bool Leads(uint64_t node) { return At(node).replica(partition_.group)->is_ready(); }
  size_t InSync() { return At(1).on(ShardId(0)).cluster.in_sync(partition_.group).size(); }
  uint64_t MessagesOfLeader() { return At(1).links()->counters().messages_sent; }

  model::PartitionRef partition_;
};

TEST_F(QuiescenceTest, IdlePartitionsAddNoMessages) {
  const auto sent_in_ten_seconds = [this] {
    const uint64_t before = MessagesOfLeader();
    threads_.Advance(std::chrono::seconds(10));
    return MessagesOfLeader() - before;
  };
  const uint64_t with_one = sent_in_ten_seconds();
  ASSERT_FALSE(CreateTopic(1, "many", 90));
  threads_.Advance(std::chrono::seconds(5));
  EXPECT_LE(sent_in_ten_seconds(), with_one + 4);
}

TEST_F(QuiescenceTest, TheLeaderAndTheIsrOutlastALongRest) {
  const Term term = At(1).replica(partition_.group)->soft_state().term;
  threads_.Advance(std::chrono::seconds(140));
  AwaitQuiet({1, 2, 3});
  // A write that is not acknowledged yet must not make the followers look late by the whole rest.
  network_.FillQueues(true);
  ProduceUnheard(1, partition_, "second");
  threads_.Advance(std::chrono::milliseconds(300));
  EXPECT_EQ(InSync(), 3U);
  network_.FillQueues(false);
  EXPECT_EQ(Produce(1, partition_, "third").base_offset, Offset(2));
  EXPECT_EQ(At(1).replica(partition_.group)->soft_state().term, term);
}

TEST_F(QuiescenceTest, ASilentLeaderIsReplacedAndStepsDown) {
  CutOff(1);
  Until([this] { return (Leads(2) || Leads(3)) && !Leads(1); }, kElection);
  Reconnect(1);
  AwaitQuiet({1, 2, 3});
}

TEST_F(QuiescenceTest, ALeaderOnAShardThatHangsIsReplaced) {
  for (size_t shard = 0; shard < 2; ++shard) nodes_.at(1)->shards[shard]->Hold(shard == partition_.group.value % 2);
  Until([this] { return Leads(2) || Leads(3); }, kElection);
  for (TestThreads::Thread* shard : nodes_.at(1)->shards) shard->Hold(false);
}

TEST_F(QuiescenceTest, ALeaderWhoseDiskFailsIsReplaced) {
  nodes_.at(1)->disk->FailWith(CHR_E_FATAL);
  network_.FillQueues(true);  // the followers miss the entry that would wake them
  ProduceUnheard(1, partition_, "lost");
  threads_.Advance(std::chrono::milliseconds(10));
  network_.FillQueues(false);
  Until([this] { return Leads(2) || Leads(3); }, kElection);
}

TEST_F(QuiescenceTest, AGroupRestsWithoutAStoppedFollowerAndFeedsItWhenItReturns) {
  Stop(3);
  Until([this] { return InSync() == 2; }, std::chrono::seconds(5));
  ASSERT_FALSE(Produce(1, partition_, "missed").error);
  AwaitQuiet({1, 2});
  Start(3);
  Until([this] { return InSync() == 3; }, kElection);
  EXPECT_EQ(At(3).replica(partition_.group)->log_end_offset(), Offset(2));
  AwaitQuiet({1, 2, 3});
}

}  // namespace
}  // namespace chronik::broker
