// SPDX-License-Identifier: Apache-2.0
// Finds a queue and its partitions. A queue has the name of its share group.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "tools/ctl/group_client.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {

// As FindGroup and FindGroupIfAny, but they fail for a consumer group.
ListedGroup FindQueue(const KafkaCluster& cluster, const std::string& group);
std::optional<ListedGroup> FindQueueIfAny(const KafkaCluster& cluster, const std::string& group);

// Rows of topic, partition, start_offset and lag. The figures of a partition without a leader are null.
Json::Value QueuePartitions(const KafkaCluster& cluster, const ListedGroup& group);
// The topics that the client may describe; no value if there is no such queue.
std::optional<std::set<std::string>> TopicsOfQueue(const Globals& globals, const std::string& group);

}  // namespace chronik::ctl
