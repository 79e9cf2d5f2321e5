// SPDX-License-Identifier: Apache-2.0
// Reads a cluster and its sink, and has the ledger judge what they hold.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "kernel/archive/manifest.h"
#include "tests/simulation/swarm/world.h"

namespace chronik::sim::swarm {

inline constexpr const char* kPlainTopic = "plain";  // never deleted; groups commit offsets for its partition 0
inline constexpr const char* kConsumerGroup = "consumers";
inline constexpr const char* kTransactionalId = "transactions";  // also the group of its offsets

// Reads one replica from its start, and checks it. Returns where it ends, or nothing if a Fetch has failed.
std::optional<Offset> CheckReplica(World& world, Client& client, size_t slot, const model::PartitionRef& ref,
                                   std::optional<Offset> archive_end = std::nullopt);
// Without clients and faults: every replica serves all acknowledged records, and the groups have their offsets.
void Audit(World& world);
int64_t CommittedOffset(Client& client, const std::string& group, const std::string& topic = kPlainTopic);

// The restored offset of the transactions' group must be that of the newest transaction whose records are restored.
void AuditRestoredOffsets(World& world, Client& restored);

// The one that a restore would use; of version 0 if there is none.
archive::Manifest PublishedManifest(const Bucket& bucket, const std::string& cluster_id, GroupId group);
// Waits until the sink has every partition to its end, and the current metadata.
void AwaitArchived(World& world);

}  // namespace chronik::sim::swarm
