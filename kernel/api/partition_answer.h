// SPDX-License-Identifier: Apache-2.0
// A partition as Metadata and DescribeTopicPartitions show it.
#pragma once

#include <cstdint>
#include <vector>

#include <algorithm>
#include "kernel/api/call.h"
#include "kernel/api/endpoints.h"
#include "kernel/api/errors.h"
#include "kernel/metadata/image.h"

namespace chronik::api {

inline std::vector<int32_t> Ids(const std::vector<NodeId>& nodes) {
  std::vector<int32_t> out;
  out.reserve(nodes.size());
  for (const NodeId node : nodes) out.push_back(static_cast<int32_t>(node.value));
  return out;
}

// Whether a client can be sent to the broker.
inline bool HasListener(const Call& call, const metadata::MetadataImage& image, NodeId node) {
  const metadata::Broker* const broker = image.FindBroker(node);
  return broker == nullptr || EndpointOf(call, *broker).has_value();
}

template <class WirePartition>
void FillPartition(const Call& call, const metadata::MetadataImage& image, const metadata::Partition& partition,
                   int32_t index, WirePartition& out) {
  const model::LeaderInfo leader = call.broker.cluster.leader(partition.group);
  // One that is gone is not named, else producers without keys go on writing to it.
  const bool led = leader.leader != NodeId(0) && call.broker.cluster.IsAlive(leader.leader) &&
                   HasListener(call, image, leader.leader);
  out.error_code = led ? int16_t{0} : ToCode(ErrorCode::kLeaderNotAvailable);
  out.partition_index = index;
  out.leader_id = led ? static_cast<int32_t>(leader.leader.value) : -1;
  out.leader_epoch = leader.epoch;
  const std::vector<NodeId> holders = partition.Holders();
  out.replica_nodes = Ids(holders);
  out.isr_nodes = Ids(call.broker.cluster.in_sync(partition.group));
  std::ranges::sort(out.isr_nodes, {}, [&out](int32_t node) { return std::ranges::find(out.replica_nodes, node); });
  if (out.isr_nodes.empty() && led) out.isr_nodes.push_back(out.leader_id);
  for (const NodeId node : holders) {
    if (!call.broker.cluster.IsAlive(node)) out.offline_replicas.push_back(static_cast<int32_t>(node.value));
  }
}

}  // namespace chronik::api
