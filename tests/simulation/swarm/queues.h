// SPDX-License-Identifier: Apache-2.0
// The share group of a swarm run. Its members accept, reject, release and forget the records of all topics.
#pragma once

#include <functional>

#include "kernel/records/record.h"
#include "tests/simulation/swarm/world.h"

namespace chronik::sim::swarm {

void VisitRecords(const ByteChain& batches, const std::function<void(Offset, const records::RecordView&)>& visit);
// A Fetch from the leader. Its outcome has the log's bounds, even if the offset is outside of them.
model::FetchOutcome AwaitFetch(Client& client, const model::PartitionRef& ref, Offset offset);
// Returns once all nodes know both.
metadata::TopicPtr CreateWithGroupConfigs(World& world, const model::NewTopic& topic,
                                          const metadata::ChangeGroupConfigs& configs);
void CreateQueues(World& world);
// One member's heartbeat, fetch and acknowledgement. Any of them may fail.
void WorkOnQueues(World& world, share::Holder member);
// Without clients and faults: consumes the rest, and has the ledger judge.
void AuditQueues(World& world);
// A restored group may repeat records, and skips none.
void AuditRestoredQueues(World& world, Client& restored);

}  // namespace chronik::sim::swarm
