// SPDX-License-Identifier: Apache-2.0
// Why a partition was reassigned.
#pragma once

#include <cstdint>

namespace chronik::metadata {

// The numbers are stored.
enum class MoveCause : uint8_t {
  kOperator = 0,
  kDecommission = 1,
  kAddReplicas = 2,  // an operator has raised the replication factor, and left the placement open
  // The balancer's goals, in the order of their priority.
  kDeadNode = 3,
  kInternalTopic = 4,
  kRack = 5,
  kDisk = 6,
  kReplicaCount = 7,
  kLeaderCount = 8,
  kDatacenter = 9,      // the replication mode or the topic's home demands it, also of a pinned partition
  kLeaderTraffic = 10,  // the balancer's last goal, from cluster version 3 on
};

constexpr bool IsBalancing(MoveCause cause) {
  return (cause >= MoveCause::kDeadNode && cause <= MoveCause::kLeaderCount) || cause == MoveCause::kLeaderTraffic;
}

constexpr const char* NameOf(MoveCause cause) {
  switch (cause) {
    case MoveCause::kOperator: return "operator";
    case MoveCause::kDecommission: return "decommission";
    case MoveCause::kAddReplicas: return "add_replicas";
    case MoveCause::kDeadNode: return "dead_node";
    case MoveCause::kInternalTopic: return "internal_topic";
    case MoveCause::kRack: return "rack";
    case MoveCause::kDisk: return "disk";
    case MoveCause::kReplicaCount: return "replica_count";
    case MoveCause::kLeaderCount: return "leader_count";
    case MoveCause::kDatacenter: return "datacenter";
    case MoveCause::kLeaderTraffic: return "leader_traffic";
  }
  return "unknown";
}

}  // namespace chronik::metadata
