// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/cluster_version.h"

#include <format>
#include <string>

namespace chronik::metadata {

Status RequireVersion(ClusterVersion current, ClusterVersion needed, std::string_view feature) {
  if (current >= needed) return {};
  return Error{ErrorCode::kUnsupportedVersion,
               std::format("{} needs cluster version {}, and this cluster runs {}; upgrade every node, then run: "
                           "chronikctl cluster upgrade finalize",
                           feature, needed, current)};
}

Status CheckSupported(ClusterVersion current, ClusterVersion highest) {
  if (current <= highest) return {};
  return Error{ErrorCode::kConfig, std::format("the cluster runs cluster version {}, and the node supports at most {}; "
                                               "run a newer release, without a lower --version-compat",
                                               current, highest)};
}

}  // namespace chronik::metadata
