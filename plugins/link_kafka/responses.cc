// SPDX-License-Identifier: Apache-2.0
#include "plugins/link_kafka/responses.h"

#include <chronik/sdk/guard.h>
#include <algorithm>
#include <cctype>
#include <format>

#include "sdk/kafka/messages.h"

namespace chronik::link_kafka {

std::string ErrorName(int16_t code) {
  return std::string(protocol::KafkaErrorName(static_cast<protocol::KafkaError>(code)));
}

Topology Topology::Of(const protocol::MetadataResponse& response) {
  Topology topology;
  topology.cluster_id = response.cluster_id.value_or("");
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_' || c == ':';
  };
  for (const auto& broker : response.brokers) {
    if (broker.node_id < 0 || !std::ranges::all_of(broker.host, is_plain)) continue;
    const bool ipv6 = broker.host.find(':') != std::string::npos;
    topology.brokers[broker.node_id] = std::format("{}:{}", ipv6 ? "[" + broker.host + "]" : broker.host, broker.port);
  }
  for (const auto& told : response.topics) {
    Topic& topic = topology.topics[told.name.value_or("")] = {told.error_code, told.topic_id, told.is_internal};
    for (const auto& partition : told.partitions)
      topic.leaders[partition.partition_index] = {partition.leader_id, partition.leader_epoch};
  }
  return topology;
}

Outcome Topology::Locate(const chr_link_position& position) const {
  const auto found = topics.find(std::string(sdk::ToView(position.topic)));
  if (found == topics.end() || found->second.error == ToInt16(protocol::KafkaError::kUnknownTopicOrPartition))
    return {CHR_E_NOT_FOUND, "the source no longer has the topic"};
  const Topic& topic = found->second;
  if (topic.error != 0) return Refused(topic.error);
  if (topic.id.ToString() != sdk::ToView(position.topic_id))
    return {CHR_E_RANGE, "the source's topic was replaced by another of its name, with the id " + topic.id.ToString()};
  const auto leader = topic.leaders.find(position.partition);
  if (leader == topic.leaders.end() || !brokers.contains(leader->second.broker))
    return {CHR_E_BUSY, "the source's partition has no leader"};
  return {CHR_OK, "", leader->second.broker};
}

Outcome OutcomeOf(const protocol::FetchResponse::PartitionData& data, const chr_link_position& position,
                  int32_t route) {
  if (data.error_code == ToInt16(protocol::KafkaError::kOffsetOutOfRange)) return {CHR_OK, "", route};
  if (data.error_code != 0) return Refused(data.error_code);
  if (Diverges(data)) return Truncated(data.diverging_epoch.end_offset, position);
  if (data.preferred_read_replica >= 0)
    return {CHR_E_BUSY, "the source's leader refers to a follower; see its replica.selector.class"};
  return {
      CHR_OK, "", route, data.log_start_offset, data.high_watermark, data.records ? data.records->Flatten() : Bytes()};
}

Outcome Truncated(int64_t end, const chr_link_position& position) {
  return {CHR_E_RANGE, std::format("the source was truncated: the copy ends at offset {} in leader epoch {}, and the "
                                   "source's log agrees at most up to {}",
                                   position.offset, position.epoch, end)};
}

Outcome Refused(int16_t code) {
  return {.status = CHR_E_IO, .message = "the source responds with " + ErrorName(code), .error_code = code};
}

Outcome Throttled(int32_t route) {
  return {.status = CHR_E_BUSY, .message = "the source throttles the link", .route = route, .throttled = true};
}

bool Diverges(const protocol::FetchResponse::PartitionData& data) {
  return data.diverging_epoch.epoch >= 0 || data.diverging_epoch.end_offset >= 0;
}

bool IsWithheld(const protocol::FetchResponse& response) {
  return response.throttle_time_ms > 0 && response.responses.empty();
}

size_t FirstBatchBytes(const Bytes& batches) {
  constexpr size_t kLengthAt = 8;
  constexpr size_t kLengthEnd = 12;
  if (batches.size() < kLengthEnd) return 0;
  const size_t size = kLengthEnd + LoadBig<uint32_t>(batches.data() + kLengthAt);
  return size <= batches.size() ? size : 0;
}

}  // namespace chronik::link_kafka
