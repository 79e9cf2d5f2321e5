// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/cluster_version.h"

#include <algorithm>
#include <array>
#include <string>

namespace chronik::metadata {

Formats FormatsOf(ClusterVersion version) {
  static constexpr std::array<Formats, kNewestClusterVersion> kByVersion = {{
      {.commands = 3, .snapshot = 3},
      {.commands = 4, .snapshot = 4},
      {.commands = 5, .snapshot = 5},
      {.commands = 5, .snapshot = 5},
      {.commands = 5, .snapshot = 5},
      {.commands = 5, .snapshot = 5},
  }};
  return kByVersion[std::clamp(version, kFirstClusterVersion, kNewestClusterVersion) - size_t{1}];
}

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
