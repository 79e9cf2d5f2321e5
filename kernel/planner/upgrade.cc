// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/upgrade.h"

#include <format>
#include <string>

namespace chronik::planner {

Result<metadata::SetClusterVersion> PlanUpgrade(const metadata::MetadataImage& image, int64_t version,
                                                const std::map<NodeId, metadata::ClusterVersion>& supported) {
  const std::string wanted = std::format("cluster version {}", version);
  if (version < image.cluster_version()) {
    return Error{ErrorCode::kInvalidArgument,
                 std::format("the cluster runs version {}, and cannot go back to {}", image.cluster_version(), wanted)};
  }
  if (version > metadata::kNewestClusterVersion) {
    return Error{ErrorCode::kInvalidArgument, std::format("this release does not know {}; its newest is {}", wanted,
                                                          metadata::kNewestClusterVersion)};
  }
  metadata::SetClusterVersion command{static_cast<metadata::ClusterVersion>(version), {}};
  if (version == image.cluster_version()) return command;
  std::string blockers;
  for (const metadata::Broker& broker : image.Brokers()) {
    const auto highest = supported.find(broker.id);
    if (highest != supported.end() && highest->second >= version) {
      command.checked.push_back(broker.replica());
      continue;
    }
    blockers += (blockers.empty() ? "node " : "; node ") + std::to_string(broker.id.value);
    blockers += highest == supported.end()
                    ? " is down"
                    : std::format(" supports only version {} (an older release, or --version-compat)", highest->second);
  }
  if (blockers.empty()) return command;
  return Error{ErrorCode::kNotEnoughReplicas, wanted + " cannot be finalized: " + blockers};
}

}  // namespace chronik::planner
