// SPDX-License-Identifier: Apache-2.0
// Groups and replicas share one part of the memory budget. Neither can be evicted, so each grows only into what the
// other has left. An eighth is kept for groups, so that they work on a node that is full of partitions.
#pragma once

#include <algorithm>
#include <cstddef>

#include "kernel/groups/options.h"

namespace chronik::groups {

inline constexpr size_t kIdleReplicaBytes = 10'752;  // the default of broker.max_partitions fills seven eighths

inline size_t BytesForGroups(const Options& options) {
  return options.max_total_bytes - std::min(*options.replicas * kIdleReplicaBytes, options.max_total_bytes / 8 * 7);
}

// While groups stay within their eighth, broker.max_partitions alone decides.
inline bool LeavesRoomForReplicas(const Options& options, size_t added) {
  const size_t of_groups = *options.total_bytes;
  return added == 0 || of_groups <= options.max_total_bytes / 8 ||
         of_groups + (*options.replicas + added) * kIdleReplicaBytes <= options.max_total_bytes;
}

}  // namespace chronik::groups
