// SPDX-License-Identifier: Apache-2.0
#include "features/streams/pure/endpoints.h"

#include <map>
#include <string>
#include <utility>

namespace chronik::streams {
namespace {

std::vector<HeartbeatResponse::TopicPartition> InputPartitionsOf(const TaskSet& tasks, const Layout& layout) {
  std::map<std::string, std::vector<int32_t>> by_topic;
  for (const auto& [subtopology, partition] : tasks) {
    const auto part = layout.subtopologies.find(subtopology);
    if (part == layout.subtopologies.end()) continue;
    for (const std::string& topic : part->second.inputs) {
      if (partition < layout.partitions.at(topic)) by_topic[topic].push_back(partition);
    }
  }
  std::vector<HeartbeatResponse::TopicPartition> topics;
  topics.reserve(by_topic.size());
  for (auto& [topic, partitions] : by_topic) topics.push_back({topic, std::move(partitions)});
  return topics;
}

}  // namespace

std::vector<HeartbeatResponse::EndpointToPartitions> PartitionsByEndpoint(const StreamsGroup& group,
                                                                          const Layout& layout) {
  std::vector<HeartbeatResponse::EndpointToPartitions> endpoints;
  for (const auto& [id, member] : group.members()) {
    if (!member.endpoint) continue;
    const Tasks& tasks = group.CurrentOf(id).assigned;
    endpoints.push_back({{member.endpoint->host, member.endpoint->port},
                         InputPartitionsOf(tasks.active, layout),
                         InputPartitionsOf(tasks.standby, layout)});
  }
  return endpoints;
}

}  // namespace chronik::streams
