// SPDX-License-Identifier: Apache-2.0
// The one set of constraints on where a replica goes. Creation, added partitions and replicas, repair, decommission,
// datacenters and the balancer all choose by it, and the metadata's voters share its racks and exclusions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include <compare>
#include <utility>
#include "kernel/model/balance.h"
#include "kernel/planner/cluster_condition.h"

namespace chronik::planner {

// The rules that keep a replica away from a node.
enum class Rule : uint8_t {
  kNone,
  kHolds,
  kLeaving,
  kMaintenance,
  kDead,
  kAbsent,
  kPartitionLimit,
  kDisk,
  kRack,
  kDatacenter,
  kStorageClass
};

const char* NameOf(Rule rule);

// A broker as a place for replicas.
struct Target {
  NodeId id;
  uint32_t rack = 0;            // a node without a rack has one of its own
  uint32_t datacenter = 0;      // position in Targets::datacenters
  Rule excluded = Rule::kNone;  // from getting anything
  int64_t replicas = 0;
  model::DiskRoom room = {};  // of the store that would get the replica; at first, of the default store
};

struct Targets {
  std::vector<Target> nodes;             // ascending id; their replicas are not counted yet
  std::vector<std::string> datacenters;  // one empty name unless the cluster is stretched
};
Targets TargetsOf(const metadata::MetadataImage& image, const ClusterCondition& condition);

// The constraints that one more replica on a node would break, the most important first. Less is better.
struct Breaches {
  bool partition_limit = false;
  bool excluded = false;
  bool disk_full = false;
  size_t rack_mates = 0;  // the partition's other replicas in the node's rack
  bool disk_high = false;

  // A move waits rather than break these. A creation cannot wait, and copies nothing.
  bool forbid_a_move() const { return partition_limit || excluded || disk_full; }
  friend auto operator<=>(const Breaches&, const Breaches&) = default;
};

struct Constraints {
  uint64_t replicas_per_node_max = UINT64_MAX;
  uint32_t disk_high_percent = 100;

  Breaches Judge(const Target& node, size_t rack_mates, uint64_t bytes = 0) const {
    const bool full = node.room.IsAbove(std::max(model::DiskRoom::kFullPercent, disk_high_percent)) ||
                      !node.room.Takes(bytes, model::Urgency::kRequired, disk_high_percent);
    return {std::cmp_greater_equal(node.replicas, replicas_per_node_max), node.excluded != Rule::kNone, full,
            rack_mates, node.room.IsAbove(disk_high_percent, bytes)};
  }
};

}  // namespace chronik::planner
