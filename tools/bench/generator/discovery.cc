// SPDX-License-Identifier: Apache-2.0
#include "tools/bench/generator/discovery.h"

#include <algorithm>
#include <format>
#include <map>
#include <sstream>
#include <thread>
#include <utility>

#include "kernel/base/result.h"
#include "kernel/protocol/generated/init_producer_id.h"
#include "kernel/protocol/generated/list_offsets.h"
#include "kernel/protocol/generated/metadata.h"
#include "tools/bench/generator/fail.h"
#include "tools/client/kafka_connection.h"

namespace chronik::generator {
namespace {

// The last versions without tagged fields.
constexpr int16_t kMetadataVersion = 8;
constexpr int16_t kListOffsetsVersion = 5;
constexpr int16_t kInitProducerIdVersion = 1;

client::KafkaConnection ConnectToAny(const std::string& brokers) {
  std::istringstream list(brokers);
  std::string error = "no address";
  for (std::string server; std::getline(list, server, ',');) {
    try {
      return client::KafkaConnection(server);
    } catch (const client::Failure& failure) {
      error = failure.what();
    }
  }
  Fail(std::format("cannot connect to {}: {}", brokers, error));
}

constexpr int64_t kLatestTimestamp = -1;
constexpr int64_t kEarliestTimestamp = -2;

Error NotReady(std::string why) { return {ErrorCode::kLeaderNotAvailable, std::move(why)}; }

template <class Attempt>
auto Retry(std::chrono::seconds wait, Attempt attempt) {
  const auto deadline = std::chrono::steady_clock::now() + wait;
  while (true) {
    auto result = attempt();
    if (result.ok()) return std::move(result).value();
    if (std::chrono::steady_clock::now() >= deadline) Fail(result.error().message);
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
}

// Sets `field` of each of the leader's partitions to the offset for `timestamp`.
Status ListOffsets(const std::string& topic, int64_t timestamp, int64_t Partition::* field, Leader& leader) {
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  auto& wanted = request.topics.emplace_back();
  wanted.name = topic;
  for (const Partition& partition : leader.partitions) {
    wanted.partitions.push_back({.partition_index = partition.index, .timestamp = timestamp});
  }
  const auto response =
      client::KafkaConnection(leader.address).Call<protocol::ListOffsetsResponse>(request, kListOffsetsVersion);
  std::map<int32_t, int64_t> offsets;
  for (const auto& listed : response.topics) {
    for (const auto& partition : listed.partitions) {
      if (partition.error_code != 0) {
        return NotReady(
            std::format("ListOffsets of {}-{}: {}", topic, partition.partition_index, ErrorText(partition.error_code)));
      }
      offsets[partition.partition_index] = partition.offset;
    }
  }
  for (Partition& partition : leader.partitions) {
    const auto found = offsets.find(partition.index);
    if (found == offsets.end()) Fail(std::format("ListOffsets omits {}-{}", topic, partition.index));
    partition.*field = found->second;
  }
  return {};
}

Result<Topic> TryDiscoverTopic(client::KafkaConnection& bootstrap, const std::string& name) {
  protocol::MetadataRequest request;
  request.topics.emplace().emplace_back().name = name;
  request.allow_auto_topic_creation = false;
  const auto response = bootstrap.Call<protocol::MetadataResponse>(request, kMetadataVersion);
  if (response.topics.size() != 1) Fail(std::format("Metadata lists {} topics, not 1", response.topics.size()));
  const auto& listed = response.topics.front();
  if (listed.error_code != 0) return NotReady(std::format("Metadata of {}: {}", name, ErrorText(listed.error_code)));
  if (listed.partitions.empty()) return NotReady(name + " has no partitions");

  std::map<int32_t, Leader> leaders;
  for (const auto& partition : listed.partitions) {
    const auto broker = std::find_if(response.brokers.begin(), response.brokers.end(),
                                     [&](const auto& known) { return known.node_id == partition.leader_id; });
    if (broker == response.brokers.end()) {
      return NotReady(std::format("{}-{} has no leader", name, partition.partition_index));
    }
    Leader& leader = leaders[partition.leader_id];
    leader.address = std::format("{}:{}", broker->host, broker->port);
    leader.partitions.push_back({.index = partition.partition_index});
  }
  Topic topic{name, static_cast<int32_t>(listed.partitions.size()), {}};
  for (auto& [id, leader] : leaders) {
    CHRONIK_RETURN_IF_ERROR(ListOffsets(name, kEarliestTimestamp, &Partition::start_offset, leader));
    CHRONIK_RETURN_IF_ERROR(ListOffsets(name, kLatestTimestamp, &Partition::end_offset, leader));
    topic.leaders.push_back(std::move(leader));
  }
  return topic;
}

}  // namespace

Topic DiscoverTopic(const std::string& brokers, const std::string& name, std::chrono::seconds wait) {
  client::KafkaConnection bootstrap = ConnectToAny(brokers);
  return Retry(wait, [&] { return TryDiscoverTopic(bootstrap, name); });
}

ProducerIdentity InitProducer(const std::string& brokers, std::chrono::seconds wait) {
  client::KafkaConnection bootstrap = ConnectToAny(brokers);
  return Retry(wait, [&]() -> Result<ProducerIdentity> {
    const auto response =
        bootstrap.Call<protocol::InitProducerIdResponse>(protocol::InitProducerIdRequest(), kInitProducerIdVersion);
    if (response.error_code != 0) return NotReady("InitProducerId: " + ErrorText(response.error_code));
    return ProducerIdentity{response.producer_id, response.producer_epoch};
  });
}

}  // namespace chronik::generator
