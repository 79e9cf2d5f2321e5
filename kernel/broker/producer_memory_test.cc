// SPDX-License-Identifier: Apache-2.0
// Goal: one partition can use all of the node's memory for producers, and no more. Method: retries against a broker
// with 32 shards.
#include <gtest/gtest.h>

#include "kernel/broker/test_broker.h"
#include "kernel/records/builder.h"
#include "kernel/records/producer_share.h"

namespace chronik::broker {
namespace {

TEST(ProducerMemory, IsNotDividedByShards) {
  constexpr int64_t kRemembered = 100;
  model::Settings settings;
  settings.producer_bytes = kRemembered * records::ProducerPool::kBytesPerProducer;
  TestBroker node(32, settings);
  ASSERT_TRUE(node.Start().value_or(Error{}).ok());
  const metadata::TopicPtr topic = node.CreateTopic("t");
  const auto produce = [&](int64_t producer) {
    records::BatchBuilder batch({.producer_id = ProducerId(producer), .producer_epoch = 0, .base_sequence = 0});
    batch.Add(node.shards[0]->WallNow(), std::nullopt, AsBytes("v"));
    model::ProduceRequest request;
    request.items.push_back({{topic->id, PartitionId(0), topic->partitions[0].group}, batch.Build()});
    int64_t offset = -1;
    node.broker->on(ShardId(0)).data.Produce(std::move(request), [&offset](const auto& outcomes) {
      offset = outcomes[0].base_offset.value;
    });
    node.threads.Run();
    return offset;
  };
  for (int64_t producer = 0; producer <= kRemembered; ++producer) ASSERT_EQ(produce(producer), producer);
  EXPECT_EQ(produce(1), 1) << "the retry is recognized";
  EXPECT_EQ(produce(0), kRemembered + 1) << "the idlest producer is forgotten";
}

}  // namespace
}  // namespace chronik::broker
