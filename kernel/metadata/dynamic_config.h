// SPDX-License-Identifier: Apache-2.0
// The configs of brokers and of groups that can change while the cluster runs (KIP-226, KIP-848).
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "kernel/metadata/image.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::metadata {

inline constexpr const char* kMaxConnections = "max.connections";
inline constexpr const char* kMaxConnectionsPerIp = "max.connections.per.ip";
inline constexpr const char* kCleanerBackoff = "log.cleaner.backoff.ms";
inline constexpr const char* kStoreMoveRate = "replica.alter.log.dirs.io.max.bytes.per.second";
inline constexpr const char* kGroupAssignmentInterval = "consumer.assignment.interval.ms";
inline constexpr const char* kGroupHeartbeatInterval = "consumer.heartbeat.interval.ms";
inline constexpr const char* kGroupSessionTimeout = "consumer.session.timeout.ms";

std::span<const ConfigKey> DynamicBrokerConfigKeys();

// The configs of one type of group.
struct GroupConfigs {
  std::span<const ConfigKey> keys;
  const char* heartbeat_interval;  // the name of a config whose value must be below that of `session_timeout`
  const char* session_timeout;
  // Checks more than the type and the range. May be null.
  Status (*check)(std::string_view name, std::string_view value) = nullptr;
};
GroupConfigs ConsumerGroupConfigs();

// A type of config resource that a feature adds. Such a resource exists while it has a config.
struct ConfigResource {
  int8_t type;       // Kafka's ConfigResource.Type
  int8_t source;     // Kafka's ConfigSource of a value that is set
  const char* noun;  // for messages and the audit log
  std::span<const ConfigKey> keys;
  // Checks all configs that the resource would have, beyond their types and ranges.
  Status (*check)(const MetadataImage& image, const std::string& name, const ConfigMap& configs);
};

// The broker's own value, else the default of all brokers.
std::optional<int64_t> DynamicInteger(const MetadataImage& image, NodeId node, const char* name);
// The dynamic broker configs that are defaults of topic configs, under the names of the topic configs.
ConfigMap DynamicTopicDefaults(const MetadataImage& image, NodeId node);

// A broker's static configs are the settings in its configuration, under Kafka's names. Dynamic ones outrank them.
inline bool HasStaticDefault(const ConfigKey& key) {
  return key.use == ConfigUse::kHonoured && !key.broker_name.empty();
}
// As DynamicTopicDefaults. For the cleanup policy, see default_policy.h.
ConfigMap StaticTopicDefaults(const ConfigMap& static_configs);
// The value of a topic's or a group's config that nothing else sets.
std::string_view StaticDefault(const ConfigMap& static_configs, const ConfigKey& key);

std::optional<int64_t> GroupConfigInteger(const MetadataImage& image, std::string_view group, const char* name);

}  // namespace chronik::metadata
