// SPDX-License-Identifier: Apache-2.0
// What a node tells all others about itself, so that each can judge the cluster's health.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include <string>
#include "kernel/base/ids.h"
#include "kernel/model/archive_condition.h"

namespace chronik::model {

// The numbers are on the wire.
enum class ReplicaFault : uint8_t { kFailed = 1, kDiskFull = 2, kWritesRefused = 3, kUnreadableTier = 4 };

// Something that a node depends on has not worked recently.
struct Finding {
  std::string kind;  // of kernel/health/conditions.h
  std::string message;
  bool bars_return = false;  // the node would not rejoin after a stop; not on the wire
  friend bool operator==(const Finding&, const Finding&) = default;
};

// Checksums of the settings that all nodes should share, by key. No secret goes into them.
using SettingDigests = std::map<std::string, uint32_t>;

struct NodeEvidence {
  std::vector<Finding> findings;
  uint32_t settings_sum = 0;
  SettingDigests settings = {};  // only for a peer with another sum
  friend bool operator==(const NodeEvidence&, const NodeEvidence&) = default;
};

// The result of the test of a node's disk and links that safe-to-stop requests.
struct SelfTest {
  bool store_works = false;
  std::vector<NodeId> reached = {};
  friend bool operator==(const SelfTest&, const SelfTest&) = default;
};

struct NodeStatus {
  bool ready = false;        // it has joined, and has opened the replicas that it started with
  bool shard_stuck = false;  // one of its shards does not respond
  std::vector<NodeId> connected;
  std::map<GroupId, ReplicaFault> faults;
  std::optional<ArchiveCondition> archive = {};  // empty unless the node archives
  std::optional<NodeEvidence> evidence = {};
  friend bool operator==(const NodeStatus&, const NodeStatus&) = default;
};

}  // namespace chronik::model
