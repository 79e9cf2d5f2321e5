// SPDX-License-Identifier: Apache-2.0
// The resource usage that a node reports to all others, for the placement and the pace of reassignments.
#pragma once

#include <cstdint>
#include <map>

#include "kernel/base/ids.h"

namespace chronik::model {

struct NodeUsage {
  static constexpr size_t kLargestMax = 32;

  uint64_t recovery_bytes_per_second = 0;  // that it wants to receive; 0: any
  uint64_t disk_bytes = 0;                 // of the data directory's file system; 0: not known
  uint64_t used_bytes = 0;
  std::map<GroupId, uint64_t> largest;  // the sizes of its largest replicas that are not empty
  bool evening_out = false;             // of the metadata's leader: see planner::ClusterCondition
  friend bool operator==(const NodeUsage&, const NodeUsage&) = default;
};

}  // namespace chronik::model
