// SPDX-License-Identifier: Apache-2.0
// The resource usage that a node reports to all others, for the placement and the pace of reassignments.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/model/disk_room.h"

namespace chronik::model {

// Moving averages of the bytes a second that a node has taken and served as a leader. Its share of a partition fades as
// the next leader's grows, so the sum over all nodes is that partition's rate.
struct NodeTraffic {
  static constexpr size_t kBusiestMax = 32;

  uint64_t total = 0;
  std::map<GroupId, uint64_t> busiest = {};
  friend bool operator==(const NodeTraffic&, const NodeTraffic&) = default;
};

using ReplicaSizes = std::map<GroupId, uint64_t>;

struct StoreUsage {
  std::string storage_class;
  DiskRoom room;
  bool takes_replicas = true;
  ReplicaSizes largest = {};  // as in NodeUsage
  friend bool operator==(const StoreUsage&, const StoreUsage&) = default;
};

struct StorageUsage {
  static constexpr size_t kHomelessMax = 1000;

  std::vector<StoreUsage> stores;  // empty if the node has only the default store
  ReplicaSizes homeless = {};      // some of the replicas that are assigned to it, and that none of its stores takes
  friend bool operator==(const StorageUsage&, const StorageUsage&) = default;
};

struct NodeUsage {
  static constexpr size_t kLargestMax = 32;

  uint64_t recovery_bytes_per_second = 0;  // that it wants to receive; 0: any
  uint64_t disk_bytes = 0;                 // of all its stores; 0: not known
  uint64_t used_bytes = 0;
  std::map<GroupId, uint64_t> largest;      // the sizes of its largest replicas that are not empty
  bool evening_out = false;                 // of the metadata's leader: see planner::ClusterCondition
  std::optional<NodeTraffic> traffic = {};  // once it has measured for a window
  StorageUsage storage = {};                // travels in a notice of its own
  friend bool operator==(const NodeUsage&, const NodeUsage&) = default;
};

}  // namespace chronik::model
