// SPDX-License-Identifier: Apache-2.0
// Kafka's replication throttles (KIP-73): a topic config names replicas, and a broker config limits their catch-up.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "kernel/metadata/image.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::metadata {

inline constexpr const char* kLeaderThrottledReplicas = "leader.replication.throttled.replicas";
inline constexpr const char* kFollowerThrottledReplicas = "follower.replication.throttled.replicas";
inline constexpr const char* kLeaderThrottledRate = "leader.replication.throttled.rate";
inline constexpr const char* kFollowerThrottledRate = "follower.replication.throttled.rate";

struct ThrottledReplicas {
  bool Contains(PartitionId partition, NodeId node) const { return all || replicas.contains({partition, node}); }

  bool all = false;
  std::set<std::pair<PartitionId, NodeId>> replicas;
};

// Reads "*" or "partition:broker,partition:broker". Empty if the text is malformed.
std::optional<ThrottledReplicas> ParseThrottledReplicas(std::string_view text);

// Bytes per second: the broker's own config, else the default of all brokers, else 0 for no limit.
uint64_t ThrottledRate(const MetadataImage& image, NodeId node, const char* name);

}  // namespace chronik::metadata
