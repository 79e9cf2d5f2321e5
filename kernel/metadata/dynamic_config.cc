// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/dynamic_config.h"

#include <algorithm>
#include <array>
#include <vector>

#include "kernel/metadata/config_value.h"
#include "kernel/metadata/default_policy.h"
#include "kernel/metadata/deletion_guard.h"
#include "kernel/metadata/replication_throttle.h"

namespace chronik::metadata {
namespace {

constexpr std::string_view kLargestLong = "9223372036854775807";
constexpr std::string_view kLargestInt = "2147483647";

constexpr ConfigKey Limit(std::string_view name, std::string_view doc) {
  return {name, ConfigType::kInt, kLargestInt, {}, ConfigUse::kHonoured, doc, {}, 1};
}

constexpr ConfigKey Rate(std::string_view name, std::string_view doc) {
  return {name, ConfigType::kLong, kLargestLong, {}, ConfigUse::kHonoured, doc, {}, 0};
}

// A change of the cleanup policy or the local retention is checked against a topic's other configs.
bool HasDynamicDefault(const ConfigKey& key) {
  return HasStaticDefault(key) && key.name != kCleanupPolicy && !key.name.starts_with("local.");
}

std::vector<ConfigKey> ListDynamicBrokerConfigs() {
  std::vector<ConfigKey> keys = {
      Rate(kFollowerThrottledRate,
           "Bytes per second that this broker's throttled replicas receive while they catch up."),
      Rate(kLeaderThrottledRate,
           "Bytes per second that this broker's throttled leaders send to replicas that catch up."),
      Rate(kStoreMoveRate, "Bytes per second that this broker copies between its log stores."),
      {kCleanerBackoff,
       ConfigType::kLong,
       "15000",
       {},
       ConfigUse::kHonoured,
       "Pause when no log needs compaction, in ms.",
       {},
       100,
       86400000},
      *FindBrokerConfig(kDeleteTopicEnable),
      Limit(kMaxConnections, "Client connections at a time; broker.max_connections applies too."),
      Limit(kMaxConnectionsPerIp, "Client connections at a time from one IP address.")};
  for (const ConfigKey& key : TopicConfigKeys()) {
    if (HasDynamicDefault(key)) keys.push_back(*FindBrokerConfig(key.broker_name));
  }
  return keys;
}

const std::string* FindDynamic(const MetadataImage& image, NodeId node, std::string_view name) {
  for (const NodeId owner : {node, NodeId{}}) {
    const auto configs = image.broker_configs().find(owner);
    if (configs == image.broker_configs().end()) continue;
    const auto value = configs->second.find(std::string(name));
    if (value != configs->second.end()) return &value->second;
  }
  return nullptr;
}

}  // namespace

std::span<const ConfigKey> DynamicBrokerConfigKeys() {
  static const std::vector<ConfigKey> kKeys = ListDynamicBrokerConfigs();
  return kKeys;
}

GroupConfigs ConsumerGroupConfigs() {
  // A new coordinator applies the default timeout until a member's first heartbeat, so the interval stays below it.
  static constexpr std::array kKeys = {
      ConfigKey{kGroupAssignmentInterval, ConfigType::kInt, "0", "group.consumer.assignment.interval.ms",
                ConfigUse::kHonoured, "Least time between two assignments of the group's KIP-848 consumers, in ms.", "",
                0},
      ConfigKey{"consumer.assignor.offload.enable", ConfigType::kBoolean, "true", "", ConfigUse::kNoEffect,
                "The assignor always runs on the coordinator's thread."},
      ConfigKey{kGroupHeartbeatInterval, ConfigType::kInt, "5000", "group.consumer.heartbeat.interval.ms",
                ConfigUse::kHonoured, "Heartbeat interval of the group's KIP-848 consumers, in ms.", "", 100, 30000},
      ConfigKey{kGroupSessionTimeout, ConfigType::kInt, "45000", "group.consumer.session.timeout.ms",
                ConfigUse::kHonoured, "Session timeout of the group's KIP-848 consumers, in ms.", "", 1000, 1800000}};
  return {kKeys, kGroupHeartbeatInterval, kGroupSessionTimeout};
}

std::optional<int64_t> DynamicInteger(const MetadataImage& image, NodeId node, const char* name) {
  const std::string* const value = FindDynamic(image, node, name);
  return value != nullptr ? ParseConfigInteger(*value) : std::nullopt;
}

ConfigMap DynamicTopicDefaults(const MetadataImage& image, NodeId node) {
  ConfigMap defaults;
  if (image.broker_configs().empty()) return defaults;
  for (const ConfigKey& key : TopicConfigKeys()) {
    const std::string* const value = HasDynamicDefault(key) ? FindDynamic(image, node, key.broker_name) : nullptr;
    if (value != nullptr) defaults.emplace(key.name, *value);
  }
  return defaults;
}

ConfigMap StaticTopicDefaults(const ConfigMap& static_configs) {
  ConfigMap defaults;
  for (const ConfigKey& key : TopicConfigKeys()) {
    if (HasStaticDefault(key) && key.name != kCleanupPolicy && static_configs.contains(std::string(key.broker_name)))
      defaults.emplace(key.name, StaticDefault(static_configs, key));
  }
  return defaults;
}

std::string_view StaticDefault(const ConfigMap& static_configs, const ConfigKey& key) {
  const auto found = static_configs.find(std::string(key.broker_name));
  return found != static_configs.end() ? std::string_view(found->second) : key.default_value;
}

std::optional<int64_t> GroupConfigInteger(const MetadataImage& image, std::string_view group, const char* name) {
  const ConfigMap* const configs = image.clients().group_configs.Find(group);
  if (configs == nullptr) return std::nullopt;
  const auto value = configs->find(name);
  return value != configs->end() ? ParseConfigInteger(value->second) : std::nullopt;
}

}  // namespace chronik::metadata
