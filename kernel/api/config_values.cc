// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/config_values.h"

#include <algorithm>
#include <chrono>

namespace chronik::api {
namespace {

template <class Unit = std::chrono::milliseconds>
std::string TextIn(Duration duration) {
  return std::to_string(std::chrono::duration_cast<Unit>(duration).count());
}

std::optional<std::string> CoordinatorSettingOf(const model::Settings& settings, std::string_view name) {
  const groups::Options& groups = settings.groups;
  if (name == "group.consumer.heartbeat.interval.ms") return TextIn(groups.consumer_heartbeat_interval);
  if (name == "group.consumer.session.timeout.ms") return TextIn(groups.consumer_session_timeout);
  if (name == "group.initial.rebalance.delay.ms") return TextIn(groups.initial_rebalance_delay);
  if (name == "group.max.session.timeout.ms") return TextIn(groups.max_session_timeout);
  if (name == "group.max.size") return std::to_string(groups.max_group_size);
  if (name == "group.min.session.timeout.ms") return TextIn(groups.min_session_timeout);
  if (name == "offset.metadata.max.bytes") return std::to_string(groups.max_offset_metadata_bytes);
  if (name == "offsets.retention.minutes") return TextIn<std::chrono::minutes>(groups.offsets_retention);
  if (name == "offsets.topic.num.partitions") return std::to_string(settings.offsets_topic_partitions);
  if (name == "transaction.max.timeout.ms") return TextIn(settings.transactions.max_timeout);
  if (name == "transaction.state.log.num.partitions") return std::to_string(settings.transactions_topic_partitions);
  if (name == "transactional.id.expiration.ms") return TextIn(settings.transactions.id_expiration);
  return std::nullopt;
}

std::string AdvertisedListener(const model::Settings& settings) {
  const bool ipv6 = settings.host.find(':') != std::string::npos;
  return "PLAINTEXT://" + (ipv6 ? "[" + settings.host + "]" : settings.host) + ":" + std::to_string(settings.port);
}

// nullopt: nothing here can be set, so Kafka's default is what it is.
std::optional<std::string> SettingOf(const model::Settings& settings, std::string_view name) {
  if (name == "auto.create.topics.enable") return settings.auto_create_topics ? "true" : "false";
  if (name == "advertised.listeners") return AdvertisedListener(settings);
  if (name == "connections.max.idle.ms") return TextIn(settings.connections_max_idle);
  if (name == "fetch.max.bytes") return std::to_string(settings.fetch_max_bytes);
  if (name == "listeners") return "PLAINTEXT://" + settings.listener;
  if (name == "log.dirs") return settings.log_dir;
  if (name == "log.retention.check.interval.ms") return TextIn(settings.retention_check_interval);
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
  if (name == "replica.lag.time.max.ms") return std::to_string(settings.replica_lag_max.count());
  if (name == "socket.request.max.bytes") return std::to_string(settings.request_max_bytes);
  return CoordinatorSettingOf(settings, name);
}

}  // namespace

ConfigValue BrokerConfigValue(const model::Settings& settings, const metadata::ConfigKey& key) {
  const std::string standard(key.default_value);
  const std::string value = SettingOf(settings, key.name).value_or(standard);
  return {value, value == standard ? ConfigSource::kDefault : ConfigSource::kStaticBroker};
}

ConfigValue InheritedConfigValue(const model::Settings& settings, const metadata::ConfigKey& key) {
  const metadata::ConfigKey* const synonym = metadata::FindBrokerConfig(key.broker_name);
  if (synonym == nullptr) return {std::string(key.default_value), ConfigSource::kDefault};
  return BrokerConfigValue(settings, *synonym);
}

ConfigValue TopicConfigValue(const model::Settings& settings, const metadata::Topic& topic,
                             const metadata::ConfigKey& key) {
  const auto set = topic.configs.find(std::string(key.name));
  if (set != topic.configs.end()) return {set->second, ConfigSource::kTopic};
  const ConfigValue inherited = InheritedConfigValue(settings, key);
  if (key.name != "min.insync.replicas" || topic.partitions.empty()) return inherited;
  // Never more than there are.
  const auto replicas = static_cast<int32_t>(topic.partitions.front().replicas.size());
  return replicas < settings.min_insync_replicas ? ConfigValue{std::to_string(replicas), inherited.source} : inherited;
}

}  // namespace chronik::api
