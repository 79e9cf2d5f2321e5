// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/partition_limits.h"

#include <algorithm>
#include <format>
#include <string>

namespace chronik::planner {
namespace {

uint64_t ReplicasOn(const metadata::MetadataImage& image, NodeId node) {
  uint64_t replicas = 0;
  image.ForEachTopic([&](const metadata::TopicPtr& topic) {
    for (const metadata::Partition& partition : topic->partitions)
      replicas += static_cast<uint64_t>(std::ranges::count(partition.replicas, node));
  });
  return replicas;
}

}  // namespace

Status CheckPartitionsOfRequest(int64_t partitions) {
  if (partitions <= kPartitionsPerRequestMax) return {};
  return Error{ErrorCode::kPolicyViolation,
               std::format("the request asks for {} new partitions; one request may create at most {}", partitions,
                           kPartitionsPerRequestMax)};
}

Status ReplicaLimit::Check(const metadata::MetadataImage& image, Partitions added) const {
  std::map<NodeId, uint64_t> added_by_node;
  for (const metadata::PartitionAssignment& partition : added) {
    for (const NodeId node : partition.replicas) ++added_by_node[node];
  }
  for (auto [node, replicas] : added_by_node) {
    if (const auto proposed = proposed_.find(node); proposed != proposed_.end()) replicas += proposed->second;
    if (replicas + image.partition_count() <= per_node_) continue;  // saves the count in most cases
    replicas += ReplicasOn(image, node);
    if (replicas <= per_node_) continue;
    return Error{ErrorCode::kPolicyViolation,
                 std::format("node {} would hold {} partitions, and the limit is {}; raise broker.memory_budget or "
                             "broker.max_partitions, or add nodes",
                             node.value, replicas, per_node_)};
  }
  return {};
}

void ReplicaLimit::OnProposed(Partitions added) {
  for (const metadata::PartitionAssignment& partition : added) {
    for (const NodeId node : partition.replicas) ++proposed_[node];
  }
}

void ReplicaLimit::OnDecided(Partitions added) {
  for (const metadata::PartitionAssignment& partition : added) {
    for (const NodeId node : partition.replicas) --proposed_[node];
  }
}

}  // namespace chronik::planner
