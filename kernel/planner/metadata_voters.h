// SPDX-License-Identifier: Apache-2.0
// Which brokers vote on the metadata: spread over racks, and over datacenters as the replication mode demands.
#pragma once

#include <vector>

#include "kernel/planner/constraints.h"

namespace chronik::planner {

// Ascending. A voter keeps its place while it is merely absent, so that a restart changes nothing. Without datacenters
// their number stays, unless too few brokers are registered.
std::vector<NodeId> ChooseMetadataVoters(const metadata::MetadataImage& image, const ClusterCondition& condition);

// The broker that replaces `leaving` as a voter; 0 if none is needed or available.
NodeId MetadataSuccessor(const metadata::MetadataImage& image, const ClusterCondition& condition, NodeId leaving);

}  // namespace chronik::planner
