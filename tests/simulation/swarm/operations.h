// SPDX-License-Identifier: Apache-2.0
// The commands of an operator. Each tells the ledger what it may delete before it is sent.
#pragma once

#include <string>

#include "tests/simulation/swarm/world.h"

namespace chronik::sim::swarm {

inline constexpr const char* kTieredTopic = "tiered";

// Creates a topic for each of the run's features.
void CreateTopics(World& world);
// Creates a topic with some of the run's features, and returns it. -1 replicas are the default.
metadata::TopicPtr CreateExtraTopic(World& world, int32_t partitions, int16_t replicas);
// One attempt; returns whether it has succeeded, as the next three do.
bool SetDurability(World& world, const std::string& topic, const std::string& durability);
bool EnableTiering(World& world, const std::string& topic);
bool KeepTieredRecordsOnDisk(World& world, const std::string& topic);
bool DeleteRecords(World& world, const model::PartitionRef& ref, Offset before);
bool DeleteTopic(Client& client, TopicId topic);
void ForgetTopic(World& world, TopicId topic);

// Runs one random command of those that the run has drawn.
void Operate(World& world);
void MoveBetweenStores(World& world);
bool SetStorageClass(World& world, const std::string& topic, const std::string& name);
// Upgrades all nodes and finalizes, unless that is done.
void FinishUpgrade(World& world);
// Restarts the node, so that it reads its settings again.
void Restart(World& world, size_t slot);
// As the manual says of chunks that are gone for good: moves each log start past those that no replica can replace.
// The ledger has to allow that already.
void SkipLostChunks(World& world);
// The high watermark on the first node. Its replica may be closed for the last step of a move between stores.
Offset AwaitHighWatermark(Client& client, const model::PartitionRef& ref);

}  // namespace chronik::sim::swarm
