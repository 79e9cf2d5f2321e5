// SPDX-License-Identifier: Apache-2.0
#include "tools/bench/generator/producer.h"

#include <deque>
#include <format>
#include <string>
#include <thread>

#include "kernel/protocol/generated/produce.h"
#include "tools/bench/generator/fail.h"
#include "tools/client/kafka_connection.h"

namespace chronik::generator {
namespace {

constexpr int64_t kSequenceModulus = int64_t{1} << 31;

struct ExpectedAck {
  int32_t partition = 0;
  int64_t base_offset = 0;
};

void ReceiveAck(client::KafkaConnection& connection, const std::string& topic, const ExpectedAck& expected) {
  const auto response = connection.Receive<protocol::ProduceResponse>(kProduceVersion);
  const auto fail = [&](const std::string& why) {
    Fail(std::format("Produce to {}-{} at {}: {}", topic, expected.partition, connection.server(), why));
  };
  if (response.responses.size() != 1 || response.responses[0].name != topic ||
      response.responses[0].partition_responses.size() != 1 ||
      response.responses[0].partition_responses[0].index != expected.partition) {
    fail("the response is for other partitions");
  }
  const auto& ack = response.responses[0].partition_responses[0];
  if (ack.error_code != 0) fail(ErrorText(ack.error_code) + (ack.error_message ? ": " + *ack.error_message : ""));
  if (ack.base_offset != expected.base_offset) {
    fail(std::format("acknowledged at offset {}, expected {}", ack.base_offset, expected.base_offset));
  }
}

}  // namespace

Totals Produce(const Topic& topic, const Leader& leader, const RequestPool& pool, const ProduceLimits& limits) {
  client::KafkaConnection connection(leader.address);
  std::deque<ExpectedAck> pending;
  Totals totals;
  const auto receive = [&] {
    ReceiveAck(connection, topic.name, pending.front());
    pending.pop_front();
    totals += {1, pool.records_per_batch(), static_cast<int64_t>(pool.batch_bytes())};
  };
  const auto start = std::chrono::steady_clock::now();
  for (int64_t round = 0; round * topic.partition_count < limits.batches; ++round) {
    std::this_thread::sleep_until(start + round * limits.round_period);
    if (std::chrono::steady_clock::now() > limits.deadline) break;
    const int64_t records_before = round * pool.records_per_batch();
    for (const Partition& partition : leader.partitions) {
      const int64_t number = round * topic.partition_count + partition.index;
      if (number >= limits.batches) continue;
      if (connection.in_flight() == limits.in_flight) receive();
      pool.Send(connection, number, partition.index, static_cast<int32_t>(records_before % kSequenceModulus));
      pending.push_back({partition.index, partition.end_offset + records_before});
    }
  }
  while (!pending.empty()) receive();
  return totals;
}

}  // namespace chronik::generator
