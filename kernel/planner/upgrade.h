// SPDX-License-Identifier: Apache-2.0
// Decides whether the cluster version can be raised.
#pragma once

#include <map>

#include "kernel/base/result.h"
#include "kernel/metadata/command.h"
#include "kernel/metadata/image.h"

namespace chronik::planner {

// `supported` has the highest version of each broker that is connected with its registered data directory. Errors:
// kInvalidArgument for a version that is unknown or lower than the cluster's; kNotEnoughReplicas, which names every
// broker that is down or does not support the version.
Result<metadata::SetClusterVersion> PlanUpgrade(const metadata::MetadataImage& image, int64_t version,
                                                const std::map<NodeId, metadata::ClusterVersion>& supported);

}  // namespace chronik::planner
