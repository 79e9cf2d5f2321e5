// SPDX-License-Identifier: Apache-2.0
// Limits on the partitions that clients may create. They are checked before a command is proposed and never when one is
// applied, so metadata beyond a limit still loads.
#pragma once

#include <cstdint>
#include <map>
#include <span>

#include "kernel/base/result.h"
#include "kernel/metadata/command.h"
#include "kernel/metadata/image.h"

namespace chronik::planner {

inline constexpr int64_t kPartitionsPerRequestMax = 100000;

// kPolicyViolation if one request asks for more than kPartitionsPerRequestMax new partitions.
Status CheckPartitionsOfRequest(int64_t partitions);

// Keeps each node within a number of replicas, counting those that are proposed and not yet applied.
class ReplicaLimit {
 public:
  using Partitions = std::span<const metadata::PartitionAssignment>;

  explicit ReplicaLimit(uint64_t per_node) : per_node_(per_node) {}

  // kPolicyViolation if `added` would take a node beyond the limit.
  Status Check(const metadata::MetadataImage& image, Partitions added) const;
  void OnProposed(Partitions added);
  void OnDecided(Partitions added);

 private:
  const uint64_t per_node_;
  std::map<NodeId, uint64_t> proposed_;
};

}  // namespace chronik::planner
