// SPDX-License-Identifier: Apache-2.0
// Goal: an overloaded partition makes producers wait; it refuses, drops and reorders nothing. Method: whole brokers on
// a virtual clock, whose disks are held while more is produced than may be uncommitted.
#include "kernel/broker/test_cluster.h"

namespace chronik::broker {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class BackPressureTest : public ClusterTest {
 protected:
  void SetUp() override {
    StartAll();
    partition_ = CreateOn("t", {NodeId(1), NodeId(2), NodeId(3)});
    Until([this] {
      return Leader(1, "t", 0) == 1 && At(1).on(ShardId(0)).cluster.in_sync(partition_.group).size() == 3;
    });
  }
  void HoldDisks(bool held) {
    for (const auto& [id, node] : nodes_) node->disk_thread.Hold(held);
  }
  void Send(size_t count, size_t bytes, model::Acks acks, milliseconds timeout = seconds(30)) {
    for (size_t i = 0; i < count; ++i) {
      records::BatchBuilder builder;
      builder.Add(nodes_.at(1)->shards[0]->WallNow(), std::nullopt, AsBytes(std::string(bytes, 'x')));
      model::ProduceRequest request;
      request.acks = acks;
      request.timeout = timeout;
      request.items.push_back({partition_, builder.Build()});
      nodes_.at(1)->shards[0]->Post([this, number = sent_++, request = std::move(request)]() mutable {
        At(1)
            .on(ShardId(0))
            .data.Produce(std::move(request), [this, number](std::vector<model::ProduceOutcome> outcomes) {
              outcomes_[number] = outcomes[0];
            });
      });
    }
    threads_.Run();
  }
  void ExpectAllInOrder() {
    Until([this] { return outcomes_.size() == sent_; });
    for (const auto& [number, outcome] : outcomes_) {
      ASSERT_FALSE(outcome.error) << number << ": " << *outcome.error;
      ASSERT_EQ(outcome.base_offset, Offset(static_cast<int64_t>(number)));
    }
  }
  int64_t Appended() { return At(1).replica(partition_.group)->log_end_offset().value; }

  model::PartitionRef partition_;
  size_t sent_ = 0;
  std::map<size_t, model::ProduceOutcome> outcomes_;
};

TEST_F(BackPressureTest, BatchesBeyondTheLimitWaitInOrderForEveryAcksValue) {
  for (const model::Acks acks : {model::Acks::kNone, model::Acks::kLeader, model::Acks::kAll}) {
    const size_t before = sent_;
    HoldDisks(true);
    Send(20, 1'000'000, acks);
    Send(5, 10, acks);  // these would fit, and must not overtake
    EXPECT_EQ(Appended(), static_cast<int64_t>(before) + 16);
    EXPECT_EQ(outcomes_.size(), before) << "an unanswered request keeps its connection from being read";
    HoldDisks(false);
    ExpectAllInOrder();
    threads_.Advance(seconds(1));
  }
}

TEST_F(BackPressureTest, ABurstOfSmallBatchesDoesNotEmptyTheIsr) {
  HoldDisks(true);
  Send(1500, 10, model::Acks::kAll);
  threads_.Advance(seconds(1));
  Send(10, 10, model::Acks::kAll);
  HoldDisks(false);
  ExpectAllInOrder();
}

TEST_F(BackPressureTest, TheTimeoutOfAQueuedBatchStartsWhenItIsAppended) {
  HoldDisks(true);
  Send(16, 1'000'000, model::Acks::kNone, milliseconds(100));
  Send(2, 1'000'000, model::Acks::kLeader, milliseconds(100));
  threads_.Advance(milliseconds(800));
  EXPECT_TRUE(outcomes_.empty());
  HoldDisks(false);
  ExpectAllInOrder();
}

TEST_F(BackPressureTest, QueuedBatchesAreRefusedWhenLeadershipIsLost) {
  CutOff(1);
  Send(20, 1'000'000, model::Acks::kAll);
  Until([this] { return outcomes_.size() == sent_; });
  for (size_t number = 16; number < sent_; ++number)
    EXPECT_EQ(outcomes_[number].error.value_or(Error{}).code, ErrorCode::kNotLeader);
}

TEST_F(BackPressureTest, QueuedBatchesAreAnsweredWhenTheBrokerStops) {
  CutOff(1);
  Send(20, 1'000'000, model::Acks::kAll);
  Stop(1);
  ASSERT_EQ(outcomes_.size(), sent_);
  for (const auto& [number, outcome] : outcomes_) EXPECT_TRUE(outcome.error) << number;
}

}  // namespace
}  // namespace chronik::broker
