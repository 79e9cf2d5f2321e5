// SPDX-License-Identifier: Apache-2.0
// A working copy of the space in one node's stores, as the node has reported it.
#pragma once

#include <string_view>
#include <vector>

#include "kernel/planner/cluster_condition.h"

namespace chronik::planner {

// The class of internal topics, which only the default store has.
inline constexpr std::string_view kInternalClass;

class NodeDisks {
 public:
  struct Disk : model::StoreUsage {
    uint64_t unlisted_bytes = 0;  // the most that a replica can have which is not among its largest
  };

  NodeDisks(const ClusterCondition& condition, NodeId node);

  const std::vector<Disk>& all() const { return disks_; }
  // The room of the store that would get a replica of that class. It is full if no store takes one.
  model::DiskRoom RoomFor(std::string_view storage_class) const;
  uint64_t UnlistedBytes(std::string_view storage_class) const;

  void Add(std::string_view storage_class, uint64_t bytes);
  // Counts only for a replica whose size is known.
  void Remove(GroupId group);

 private:
  bool IsOfClass(size_t disk, std::string_view storage_class) const;
  size_t Choose(std::string_view storage_class) const;  // the number of disks if there is none

  std::vector<Disk> disks_;  // the first is the default store
};

}  // namespace chronik::planner
