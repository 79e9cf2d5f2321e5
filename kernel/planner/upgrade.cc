// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/upgrade.h"

#include <string>

namespace chronik::planner {

Result<metadata::SetClusterVersion> PlanUpgrade(const metadata::MetadataImage& image, int64_t version,
                                                const std::map<NodeId, metadata::ClusterVersion>& supported) {
  const std::string wanted = "cluster version " + std::to_string(version);
  if (version < image.cluster_version()) {
    return Error{ErrorCode::kInvalidArgument, "the cluster runs version " + std::to_string(image.cluster_version()) +
                                                  ", and cannot go back to " + wanted};
  }
  if (version > metadata::kNewestClusterVersion) {
    return Error{ErrorCode::kInvalidArgument, "this release does not know " + wanted + "; its newest is " +
                                                  std::to_string(metadata::kNewestClusterVersion)};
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
    blockers += highest == supported.end() ? " is down"
                                           : " supports only version " + std::to_string(highest->second) +
                                                 " (an older release, or --version-compat)";
  }
  if (blockers.empty()) return command;
  return Error{ErrorCode::kNotEnoughReplicas, wanted + " cannot be finalized: " + blockers};
}

}  // namespace chronik::planner
