// SPDX-License-Identifier: Apache-2.0
// Goal: a Fetch needs only the shards that have news for it, and misses none. Method: a broker with 32 shards on one
// thread, of which the test holds some back.
#include <gtest/gtest.h>

#include <optional>
#include <random>

#include "kernel/broker/test_broker.h"
#include "kernel/records/builder.h"

namespace chronik::broker {
namespace {

class FetchWakeTest : public testing::Test {
 protected:
  static constexpr size_t kShards = 32;
  static constexpr int32_t kFollowed = 64;
  static constexpr size_t kBusy = 5;  // the partition that gets records

  void SetUp() override {
    ASSERT_TRUE(node_.Start().value_or(Error{}).ok());
    const metadata::TopicPtr topic = node_.CreateTopic("t", kFollowed);
    for (int32_t p = 0; p < kFollowed; ++p) {
      const GroupId group = topic->partitions[static_cast<size_t>(p)].group;
      request_.items.push_back({.partition = {topic->id, PartitionId(p), group}, .offset = Offset(0)});
    }
    ASSERT_NE(busy_shard(), 0U);
    Poll();
  }
  void TearDown() override {
    for (TestThreads::Thread* shard : node_.shards) shard->Hold(false);
  }

  model::FetchItem& busy() { return request_.items[kBusy]; }
  size_t busy_shard() { return busy().partition.group.value % kShards; }
  void HoldAllButHomeAnd(size_t running) {
    for (size_t i = 1; i < kShards; ++i) node_.shards[i]->Hold(i != running);
  }
  void BeginFetch() {
    outcomes_.clear();
    node_.broker->on(ShardId(0)).data.Fetch(request_, [this](std::vector<model::FetchOutcome> outcomes) {
      outcomes_ = std::move(outcomes);
    });
  }
  const model::FetchOutcome& Poll() {
    BeginFetch();
    node_.threads.Advance(request_.max_wait);
    return outcomes_.at(kBusy);
  }
  void BeginProduce() {
    model::ProduceRequest request;
    request.items.push_back(
        {busy().partition,
         records::BatchBuilder().Add(node_.shards[0]->WallNow(), std::nullopt, AsBytes("v")).Build()});
    node_.broker->on(ShardId(0)).data.Produce(std::move(request), [](const std::vector<model::ProduceOutcome>&) {});
  }

  std::vector<model::FetchOutcome> outcomes_;
  TestBroker node_{kShards};
  model::FetchRequest request_;
};

TEST_F(FetchWakeTest, ARecordNeedsOnlyItsOwnShard) {
  HoldAllButHomeAnd(busy_shard());
  BeginFetch();
  node_.threads.Run();
  ASSERT_TRUE(outcomes_.empty());
  BeginProduce();
  node_.threads.Run();
  ASSERT_EQ(outcomes_.size(), request_.items.size());
  for (size_t i = 0; i < outcomes_.size(); ++i) {
    EXPECT_EQ(outcomes_[i].records.empty(), i != kBusy);
    EXPECT_EQ(outcomes_[i].high_watermark, Offset(i == kBusy ? 1 : 0));
  }
  HoldAllButHomeAnd(0);
  busy().offset = Offset(1);
  EXPECT_EQ(Poll().last_stable_offset, Offset(1));
}

// The clock stands still, so only a wake-up ends a wait. The first item keeps each round open until its shard has run.
TEST_F(FetchWakeTest, NoOrderOfTheThreadsLosesARecord) {
  request_.items[0].last_fetched_epoch = Poll().leader.epoch - 1;
  std::mt19937 random(busy_shard());
  for (int64_t offset = 0; offset < 300; ++offset) {
    busy().offset = Offset(offset);
    busy().read_committed = offset % 2 == 0;
    BeginProduce();
    for (auto steps = random() % 6; steps > 0; --steps) node_.threads.RunOne();
    BeginFetch();
    for (int step = 0; step < 20; ++step) {
      HoldAllButHomeAnd(request_.items[random() % 4 == 0 ? 0 : kBusy].partition.group.value % kShards);
      node_.threads.RunOne();
    }
    for (TestThreads::Thread* shard : node_.shards) shard->Hold(false);
    node_.threads.Run();
    ASSERT_FALSE(outcomes_.empty() || outcomes_[kBusy].records.empty()) << "offset " << offset;
  }
}

TEST_F(FetchWakeTest, AWrongEpochOrOffsetIsStillAnError) {
  busy().current_leader_epoch = Poll().leader.epoch + 1;
  EXPECT_EQ(Poll().error.value_or(Error{}).code, ErrorCode::kUnknownLeaderEpoch);
  busy().current_leader_epoch = -1;
  busy().offset = Offset(1);
  EXPECT_EQ(Poll().error.value_or(Error{}).code, ErrorCode::kOffsetOutOfRange);
}

TEST_F(FetchWakeTest, AConsumerAtTheEndLearnsANewLogStart) {
  BeginProduce();
  node_.threads.Run();
  busy().offset = Offset(1);
  EXPECT_EQ(Poll().log_start_offset, Offset(0));
  node_.broker->on(ShardId(0)).data.DeleteRecords({{busy().partition, Offset(1)}}, [](const auto&) {});
  node_.threads.Run();
  EXPECT_EQ(Poll().log_start_offset, Offset(1));
}

}  // namespace
}  // namespace chronik::broker
