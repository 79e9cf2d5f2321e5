// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/config_values.h"

#include <algorithm>

#include "kernel/metadata/config_value.h"
#include "kernel/metadata/datacenters.h"
#include "kernel/metadata/default_policy.h"
#include "kernel/metadata/retention_guard.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::api {
namespace {

std::optional<std::string> CoordinatorSettingOf(const groups::Options& groups, std::string_view name) {
  if (name == "group.coordinator.rebalance.protocols")
    return std::string("classic") + (groups.consumer_protocol ? ",consumer" : "") +
           (groups.streams_protocol ? ",streams" : "");
  if (name == "group.max.size") return std::to_string(groups.max_group_size);
  return std::nullopt;
}

std::optional<std::string> StaticConfigOf(const model::Settings& settings, std::string_view name) {
  const auto found = settings.static_configs.find(std::string(name));
  return found != settings.static_configs.end() ? std::optional(found->second) : std::nullopt;
}

std::string AdvertisedListeners(const model::Settings& settings) {
  std::vector<metadata::Endpoint> endpoints = settings.listeners;
  if (endpoints.empty()) endpoints.push_back({std::string(metadata::kDefaultListener), settings.host, settings.port});
  std::string list;
  for (const auto& [name, host, port] : endpoints) {
    const bool ipv6 = host.find(':') != std::string::npos;
    list += (list.empty() ? "" : ",") + name + "://" + (ipv6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
  }
  return list;
}

// The value in effect, which may have been adjusted or have a default of chronik's own. nullopt: it is as written, or
// else Kafka's default.
std::optional<std::string> SettingOf(const model::Settings& settings, std::string_view name) {
  if (const auto shown = settings.shown.find(name); shown != settings.shown.end()) return shown->second;
  if (name == "auto.create.topics.enable") return settings.auto_create_topics ? "true" : "false";
  if (name == "advertised.listeners") return AdvertisedListeners(settings);
  // ksqlDB makes its own checks only if this is set.
  if (name == "authorizer.class.name") return settings.authorization ? "chronik.security.Authorizer" : "";
  if (name == "fetch.max.bytes") return std::to_string(settings.fetch_max_bytes);
  if (name == "listeners") return settings.listener;
  if (name == "log.dirs" && !settings.shown.contains(name)) return settings.log_dir;
  if (name == "log.retention.hours") {
    constexpr int64_t kMsPerHour = 3'600'000;
    return std::to_string(settings.retention_ms < 0 ? -1
                                                    : std::min<int64_t>(settings.retention_ms / kMsPerHour, INT32_MAX));
  }
  if (name == "broker.id" || name == "node.id") return std::to_string(settings.node_id.value);
  if (name == "broker.rack") return settings.rack;
  if (name == "default.replication.factor") return std::to_string(settings.default_replication_factor);
  if (name == "log.retention.bytes") return std::to_string(settings.retention_bytes);
  if (name == "log.retention.ms") return std::to_string(settings.retention_ms);
  if (name == "message.max.bytes") return std::to_string(settings.message_max_bytes);
  if (name == "min.insync.replicas") return std::to_string(settings.min_insync_replicas);
  if (name == "num.partitions") return std::to_string(settings.default_partitions);
  // A single node has no followers, and so does not read that key.
  if (name == "replica.lag.time.max.ms")
    return StaticConfigOf(settings, name).value_or(std::to_string(settings.replica_lag_max.count()));
  if (name == "socket.request.max.bytes") return std::to_string(settings.request_max_bytes);
  return CoordinatorSettingOf(settings.groups, name);
}

}  // namespace

ConfigValues BrokerConfigValues(const model::Settings& settings, const metadata::MetadataImage& image, NodeId node,
                                const metadata::ConfigKey& key) {
  ConfigValues values;
  const std::string name(key.name);
  for (const auto& [owner, configs] : image.broker_configs()) {
    if ((owner != node && owner != NodeId{}) || !configs.contains(name)) continue;
    const ConfigSource source = owner == NodeId{} ? ConfigSource::kDynamicDefault : ConfigSource::kDynamicBroker;
    values.insert(values.begin(), {key.name, configs.at(name), source});
  }
  const std::optional<std::string> setting =
      SettingOf(settings, key.name).or_else([&] { return StaticConfigOf(settings, key.name); });
  if (setting && *setting != key.default_value) values.push_back({key.name, *setting, ConfigSource::kStaticBroker});
  values.push_back({key.name, std::string(key.default_value), ConfigSource::kDefault});
  return values;
}

bool IsShown(const metadata::MetadataImage& image, const metadata::Topic& topic, const metadata::ConfigKey& topic_key) {
  if (topic_key.name.starts_with(metadata::kValidatorConfig))
    return topic.configs.contains(metadata::kValidatorConfig) || topic.configs.contains(std::string(topic_key.name));
  return image.stretched() || topic_key.name != metadata::kHomeDatacenterConfig;
}

ConfigValues TopicConfigValues(const model::Settings& settings, const metadata::MetadataImage& image,
                               const metadata::Topic& topic, const metadata::ConfigKey& key) {
  ConfigValues values = {{"", std::string(key.default_value), ConfigSource::kDefault}};
  if (const metadata::ConfigKey* const synonym = metadata::FindBrokerConfig(key.broker_name)) {
    // Dynamic defaults and [topic_defaults] do not apply to internal topics.
    const bool internal = metadata::IsInternalTopic(topic.name);
    values =
        BrokerConfigValues(settings, internal ? *metadata::MetadataImage::Empty() : image, settings.node_id, *synonym);
    if (key.name == metadata::kCleanupPolicy || (internal && !SettingOf(settings, synonym->name)))
      values.erase(values.begin(), values.end() - 1);
  }
  if (key.name == metadata::kCleanupPolicy && topic.configs.contains(metadata::kDefaultPolicyConfig)) {
    values.insert(values.begin(),
                  {key.broker_name, topic.configs.at(metadata::kDefaultPolicyConfig), ConfigSource::kStaticBroker});
  }
  if (const auto set = topic.configs.find(std::string(key.name)); set != topic.configs.end()) {
    values.insert(values.begin(), {key.name, set->second, ConfigSource::kTopic});
  } else if (key.name == "min.insync.replicas" && !topic.partitions.empty()) {
    const int64_t wanted = metadata::ParseConfigInteger(values.front().value).value_or(1);
    values.front().value = std::to_string(std::min<int64_t>(wanted, std::ssize(topic.partitions.front().Voters())));
  }
  const std::optional<int64_t> number = metadata::ParseConfigInteger(values.front().value);
  if (const auto kept = number ? metadata::ProtectedLimit(topic.configs, key.name, *number) : std::nullopt)
    values.front().value = std::to_string(*kept);
  return values;
}

ConfigValues GroupConfigValues(const model::Settings& settings, const metadata::MetadataImage& image,
                               const std::string& group, const metadata::ConfigKey& key) {
  ConfigValues values = {{key.broker_name, std::string(key.default_value), ConfigSource::kDefault}};
  if (const std::optional<std::string> written = StaticConfigOf(settings, key.broker_name))
    values.insert(values.begin(), {key.broker_name, *written, ConfigSource::kStaticBroker});
  const metadata::ConfigMap* const configs = image.clients().group_configs.Find(group);
  if (configs != nullptr && configs->contains(std::string(key.name)))
    values.insert(values.begin(), {key.name, configs->at(std::string(key.name)), ConfigSource::kGroup});
  return values;
}

}  // namespace chronik::api
