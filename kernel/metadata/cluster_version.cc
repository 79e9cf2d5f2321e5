// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/cluster_version.h"

#include <string>

namespace chronik::metadata {

Status RequireVersion(ClusterVersion current, ClusterVersion needed, std::string_view feature) {
  if (current >= needed) return {};
  return Error{ErrorCode::kUnsupportedVersion,
               std::string(feature) + " needs cluster version " + std::to_string(needed) + ", and this cluster runs " +
                   std::to_string(current) + "; upgrade every node, then run: chronikctl cluster upgrade finalize"};
}

Status CheckSupported(ClusterVersion current, ClusterVersion highest) {
  if (current <= highest) return {};
  return Error{ErrorCode::kConfig, "the cluster runs cluster version " + std::to_string(current) +
                                       ", and the node supports at most " + std::to_string(highest) +
                                       "; run a newer release, without a lower --version-compat"};
}

}  // namespace chronik::metadata
