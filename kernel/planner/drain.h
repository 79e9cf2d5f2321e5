// SPDX-License-Identifier: Apache-2.0
// How the partitions of leaving brokers find other ones: a few at a time, so that what is copied does not crowd out
// what is served.
#pragma once

#include <cstddef>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/base/result.h"
#include "kernel/metadata/command.h"
#include "kernel/metadata/image.h"
#include "kernel/planner/constraints.h"

namespace chronik::planner {

struct DrainPlan {
  std::vector<metadata::ReassignPartitions> moves;  // one a topic
  std::vector<NodeId> empty;                        // leaving brokers that hold nothing any more
  size_t waiting = 0;                               // partitions without a leader, or that no living broker can take
};

// At most max_moves partitions move at once, those under way included unless they wait for a dead broker. A replica
// goes where Layout::ChooseForRepair says, and takes the old one's position: the preferred leader stays the first. What
// has no leader stays where it is: nobody could copy it, and who recovers it would find holders that never had
// anything. In a stretched cluster a replica stays in its datacenter, and is dropped if every broker that stays there
// has one.
DrainPlan PlanDrain(const metadata::MetadataImage& image, const ClusterCondition& condition,
                    const model::BalancerOptions& options);

// Whether the broker can leave at all: kInvalidReplicationFactor names a topic that has more replicas than brokers
// would be left, or says that the primary datacenter would be empty; kNotFound.
Status CheckLeaving(const metadata::MetadataImage& image, NodeId node);

}  // namespace chronik::planner
