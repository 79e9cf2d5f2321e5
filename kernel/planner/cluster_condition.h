// SPDX-License-Identifier: Apache-2.0
// The state of a cluster that the balancer needs besides its metadata.
#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include "kernel/metadata/image.h"
#include "kernel/model/node_usage.h"

namespace chronik::planner {

enum class NodeState : uint8_t {
  kWorking,
  kAbsent,  // down for a short time, starting, stopping or stuck
  kDead,    // down for longer than BalancerOptions::dead_node_timeout
};

enum class PartitionState : uint8_t { kInSync, kDegraded, kLeaderless };

struct ClusterCondition {
  std::map<NodeId, NodeState> nodes;  // a broker that is not listed is absent
  std::map<NodeId, model::NodeUsage> usages;
  std::function<PartitionState(const metadata::Partition&)> state_of;
  uint64_t replicas_per_node_max = UINT64_MAX;
  bool settled = true;  // no node has changed its state within BalancerOptions::delay
  // Replica counts are evened out completely. Otherwise a small imbalance is tolerated, because a move copies data.
  bool evening_out = true;
  bool traffic_rests = false;  // leaders have moved for their traffic within the last two windows
};

}  // namespace chronik::planner
