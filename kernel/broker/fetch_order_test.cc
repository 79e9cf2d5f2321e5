// SPDX-License-Identifier: Apache-2.0
// Goal: a Fetch hands out its byte limit in the order of the request, whichever shards hold the partitions and whether
// their records are in memory or not (KIP-74). Method: seeded requests against a broker with three shards.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "kernel/broker/test_broker.h"
#include "kernel/records/builder.h"

namespace chronik::broker {
namespace {

constexpr int32_t kPartitions = 8;
constexpr size_t kBatchesPerPartition = 4;

// The parameter is the size of a shard's cache.
class FetchOrderTest : public testing::TestWithParam<uint64_t> {
 protected:
  static model::Settings WithCache() {
    model::Settings settings;
    settings.tail_cache_bytes_per_shard = GetParam();
    settings.read_bytes_per_shard = 1;  // one fetch at a time
    return settings;
  }
  // Partitions 0 and 4 stay empty.
  void SetUp() override {
    ASSERT_TRUE(node_.Start().value_or(Error{}).ok());
    const metadata::TopicPtr topic = node_.CreateTopic("t", kPartitions);
    for (int32_t p = 0; p < kPartitions; ++p) {
      partitions_.push_back({topic->id, PartitionId(p), topic->partitions[static_cast<size_t>(p)].group});
      for (size_t i = 0; i < kBatchesPerPartition && p % 4 != 0; ++i) Produce(partitions_.back());
    }
    node_.disk.MakeReadsPend();
  }
  void Produce(const model::PartitionRef& partition) {
    model::ProduceRequest request;
    request.items.push_back(
        {partition, records::BatchBuilder()
                        .Add(node_.shards[0]->WallNow(), std::nullopt, AsBytes(std::string(1000, 'x')))
                        .Build()});
    batch_bytes_ = static_cast<uint32_t>(request.items[0].records.size());
    node_.broker->on(ShardId(0)).data.Produce(std::move(request), [](const std::vector<model::ProduceOutcome>&) {});
    node_.threads.Run();
  }
  // Limits count batches. `batches` gets how many each partition returned.
  void Begin(const std::vector<model::PartitionRef>& order, uint32_t limit, uint32_t each,
             std::vector<size_t>& batches) {
    model::FetchRequest request;
    request.max_wait = std::chrono::milliseconds(0);
    request.max_bytes = limit * batch_bytes_;
    for (const model::PartitionRef& partition : order)
      request.items.push_back({.partition = partition, .offset = Offset(0), .max_bytes = each * batch_bytes_});
    node_.broker->on(ShardId(0))
        .data.Fetch(std::move(request), [&batches](const std::vector<model::FetchOutcome>& outcomes) {
          for (const model::FetchOutcome& outcome : outcomes) batches.push_back(outcome.records.parts().size());
        });
  }

  TestBroker node_{3, WithCache()};
  std::vector<model::PartitionRef> partitions_;
  uint32_t batch_bytes_ = 0;
};

TEST_P(FetchOrderTest, NoPartitionGetsRecordsWhileAnEarlierOneIsShortOfItsLimit) {
  std::mt19937 random(GetParam());
  for (int round = 0; round < 200; ++round) {
    std::ranges::shuffle(partitions_, random);
    const auto limit = static_cast<uint32_t>(1 + random() % 7);
    const auto each = static_cast<uint32_t>(1 + random() % kBatchesPerPartition);
    std::vector<size_t> expected;
    size_t left = limit;
    for (const model::PartitionRef& partition : partitions_) {
      expected.push_back(partition.partition.value % 4 == 0 ? 0 : std::min<size_t>(left, each));
      left -= expected.back();
    }
    std::vector<size_t> batches;
    Begin(partitions_, limit, each, batches);
    node_.threads.Run();
    ASSERT_EQ(batches, expected) << "round " << round;
  }
}

TEST_P(FetchOrderTest, FetchesBeyondTheReadQuotaWaitTheirTurn) {
  node_.disk.HoldReads();
  const size_t reads = node_.disk.reads();
  std::vector<std::vector<size_t>> batches(5);
  for (auto& one : batches) Begin({partitions_[1]}, 2, 2, one);
  node_.threads.Run();
  EXPECT_LE(node_.disk.reads() - reads, 1u);
  node_.disk.LetReadsGo();
  node_.threads.Run();
  for (const auto& one : batches) EXPECT_EQ(one, std::vector<size_t>{2});
}

INSTANTIATE_TEST_SUITE_P(NothingSomeOrAllCached, FetchOrderTest, testing::Values(0, 5000, 1 << 20));

}  // namespace
}  // namespace chronik::broker
