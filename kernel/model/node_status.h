// SPDX-License-Identifier: Apache-2.0
// What a node tells all others about itself, so that each can judge the cluster's health.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/model/archive_condition.h"

namespace chronik::model {

// The numbers are on the wire.
enum class ReplicaFault : uint8_t { kFailed = 1, kDiskFull = 2, kWritesRefused = 3 };

struct NodeStatus {
  bool ready = false;        // it has joined, and has opened the replicas that it started with
  bool shard_stuck = false;  // one of its shards does not respond
  std::vector<NodeId> connected;
  std::map<GroupId, ReplicaFault> faults;
  std::optional<ArchiveCondition> archive = {};  // empty unless the node archives
  friend bool operator==(const NodeStatus&, const NodeStatus&) = default;
};

}  // namespace chronik::model
