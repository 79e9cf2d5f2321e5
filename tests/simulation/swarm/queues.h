// SPDX-License-Identifier: Apache-2.0
// The share group of a swarm run. Its members accept, reject, release and forget the records of all topics.
#pragma once

#include "tests/simulation/swarm/world.h"

namespace chronik::sim::swarm {

// Returns once all nodes know both.
metadata::TopicPtr CreateWithGroupConfigs(World& world, const model::NewTopic& topic,
                                          const metadata::ChangeGroupConfigs& configs);
// Does nothing before the cluster version that has share groups.
void CreateQueues(World& world);
// One member's heartbeat, fetch and acknowledgement. Any of them may fail.
void WorkOnQueues(World& world, share::Holder member);
// Without clients and faults: consumes the rest, and has the ledger judge.
void AuditQueues(World& world);
// A restored group may repeat records, and skips none.
void AuditRestoredQueues(World& world, Client& restored);

}  // namespace chronik::sim::swarm
