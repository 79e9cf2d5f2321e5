// SPDX-License-Identifier: Apache-2.0
// Compares a copy with its source: an offset holds the source's batch or none.
#pragma once

#include <optional>
#include <string>

#include "tests/simulation/swarm/client.h"
#include "tests/simulation/swarm/source.h"

namespace chronik::sim::swarm {

// Reads every replica until it has caught up.
void AwaitReplicas(Client& client, const model::PartitionRef& ref, const SourceLog& log);
// The group's offset on kLinkedTopic. Empty if its coordinator does not answer.
std::optional<Offset> GroupOffset(Client& client, const std::string& group, PartitionId partition);
// One attempt. Returns the batch's offset.
std::optional<Offset> ProduceBatch(Client& client, const model::PartitionRef& ref, const Bytes& batch);

}  // namespace chronik::sim::swarm
