// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/topic_usage.h"

#include <chrono>

namespace chronik::admin {

TrafficSample SampleTraffic(std::span<const model::PartitionReport> partitions) {
  TrafficSample sample;
  for (const model::PartitionReport& partition : partitions) {
    if (partition.local) sample[partition.group] = {partition.local->produced_bytes, partition.local->fetched_bytes};
  }
  return sample;
}

std::map<std::string, TopicUsage> UsageByTopic(std::span<const model::PartitionReport> now, const TrafficSample& before,
                                               Duration elapsed) {
  const auto add_rate = [elapsed](std::optional<uint64_t>& sum, uint64_t count, uint64_t was) {
    const uint64_t added = count >= was ? count - was : count;  // a reopened replica counts from 0
    sum = sum.value_or(0) +
          static_cast<uint64_t>(static_cast<double>(added) / std::chrono::duration<double>(elapsed).count());
  };
  std::map<std::string, TopicUsage> topics;
  for (const model::PartitionReport& partition : now) {
    if (!partition.local) continue;
    const model::ReplicaReport& replica = *partition.local;
    TopicUsage& usage = topics[partition.topic];
    usage.local_bytes += replica.local_bytes;
    usage.archived_bytes += replica.archived_bytes;
    if (replica.role == raft::Role::kLeader) usage.led_archived_bytes += replica.archived_bytes;
    const auto was = before.find(partition.group);
    if (was == before.end() || elapsed <= Duration(0)) continue;
    add_rate(usage.produced_per_second, replica.produced_bytes, was->second.produced_bytes);
    add_rate(usage.fetched_per_second, replica.fetched_bytes, was->second.fetched_bytes);
  }
  return topics;
}

}  // namespace chronik::admin
