// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/config_plan.h"

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <utility>

#include "kernel/metadata/config_value.h"
#include "kernel/metadata/deletion_guard.h"
#include "kernel/metadata/dynamic_config.h"
#include "kernel/metadata/link_claims.h"
#include "kernel/metadata/replication_throttle.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/planner/datacenter_rule.h"
#include "kernel/planner/storage_rule.h"

namespace chronik::planner {
namespace {

using How = model::ConfigChange::How;

// Of internal topics, what does not decide which of their records are kept: they hold the broker's own state.
constexpr std::array<std::string_view, 6> kOfInternalTopics = {"compression.type",
                                                               "max.message.bytes",
                                                               "min.insync.replicas",
                                                               "segment.bytes",
                                                               metadata::kLeaderThrottledReplicas,
                                                               metadata::kFollowerThrottledReplicas};

// A tool that replaces all configs of a resource was written for Kafka, and writes back only those that it can set
// there.
bool IsReplaced(const metadata::ConfigKey& key) {
  return !key.chronik_only && key.name != metadata::kDeleteTopicEnable;
}

Status CheckChange(const model::ConfigChange& change) {
  if (change.how != How::kDelete && !change.value)
    return Error{ErrorCode::kInvalidArgument, "config '" + change.name + "' has no value"};
  if (change.how != How::kAppend && change.how != How::kSubtract) return {};
  const metadata::ConfigKey* key = metadata::FindTopicConfig(change.name);
  if (key == nullptr) return Error{ErrorCode::kInvalidConfig, "unknown topic config '" + change.name + "'"};
  if (key->type == metadata::ConfigType::kList) return {};
  return Error{ErrorCode::kInvalidConfig, change.name + " is not a list: nothing can be added or taken away"};
}

void Add(const model::ConfigChange& change, metadata::SetTopicConfigs* command) {
  switch (change.how) {
    case How::kSet: command->set.emplace(change.name, *change.value); return;
    case How::kDelete: command->remove.push_back(change.name); return;
    case How::kAppend:
    case How::kSubtract:
      command->lists.push_back({change.name, *change.value, change.how == How::kSubtract,
                                std::string(metadata::FindTopicConfig(change.name)->default_value)});
      return;
  }
}

Result<std::string> ScalarValue(const metadata::ConfigKey& key, const model::ConfigChange& change) {
  if (change.how != How::kSet || !change.value)
    return Error{ErrorCode::kInvalidConfig, change.name + " can only be set to a value, or deleted"};
  CHRONIK_RETURN_IF_ERROR(metadata::CheckConfigValue(key, *change.value));
  return std::string(metadata::TrimConfigValue(*change.value));
}

// A restart is advised only for a setting that the configuration has.
std::string WhyNotDynamic(const std::string& name, const model::Settings& settings) {
  const std::string quoted = "'" + name + "'";
  if (const auto ours = settings.kafka_counterparts.find(name); ours != settings.kafka_counterparts.end()) {
    return "a broker's " + quoted + " cannot be changed while it runs: set " + ours->second +
           " in its configuration, and restart it";
  }
  for (const metadata::ConfigKey& key : metadata::TopicConfigKeys()) {
    if (key.use != metadata::ConfigUse::kHonoured || name.empty()) continue;
    if (name == key.broker_name || name == key.name)
      return "chronik has no broker config " + quoted + "; set the topic config " + std::string(key.name);
  }
  if (metadata::FindBrokerConfig(name) != nullptr)
    return "a broker's " + quoted + " is only shown: chronik has no setting for it";
  return "chronik has no broker config " + quoted + "; configuration.md of the manual lists its own settings";
}

Result<std::string> ValueOfBrokerConfig(const model::ConfigChange& change, const model::Settings& settings) {
  const auto keys = metadata::DynamicBrokerConfigKeys();
  const auto key = std::ranges::find(keys, change.name, &metadata::ConfigKey::name);
  if (key == keys.end()) return Error{ErrorCode::kInvalidArgument, WhyNotDynamic(change.name, settings)};
  // Kafka answers INVALID_REQUEST to a bad value of a broker config, and INVALID_CONFIG to that of a topic or a group.
  auto value = ScalarValue(*key, change);
  if (!value.ok()) return Error{ErrorCode::kInvalidArgument, value.error().message};
  return value;
}

// Turns an append to a list, or a subtraction from it, into the value to set.
model::ConfigChange ResolveListChange(const metadata::ConfigKey& key, const metadata::ConfigMap* configs,
                                      const model::ConfigChange& change) {
  if (change.how == How::kSet || !change.value || key.type != metadata::ConfigType::kList) return change;
  const std::string list = configs != nullptr && configs->contains(change.name) ? configs->at(change.name) : "";
  return {change.name, How::kSet, metadata::ChangeConfigList(list, *change.value, change.how == How::kSubtract)};
}

const metadata::ConfigKey* FindKey(std::span<const metadata::ConfigKey> keys, std::string_view name) {
  const auto key = std::ranges::find(keys, name, &metadata::ConfigKey::name);
  return key != keys.end() ? &*key : nullptr;
}

Status CheckGroupTiming(const metadata::MetadataImage& image, const metadata::ChangeGroupConfigs& command,
                        const metadata::GroupConfigs& type, const metadata::ConfigMap& static_configs) {
  const auto after = [&](const char* name) {
    const auto key = FindKey(type.keys, name);
    const int64_t standard = metadata::ParseConfigInteger(metadata::StaticDefault(static_configs, *key)).value_or(0);
    const auto changed = command.configs.find(name);
    if (changed == command.configs.end())
      return metadata::GroupConfigInteger(image, command.group, name).value_or(standard);
    return metadata::ParseConfigInteger(changed->second.value_or("")).value_or(standard);
  };
  const int64_t interval = after(type.heartbeat_interval);
  const int64_t timeout = after(type.session_timeout);
  if (interval < timeout) return {};
  return Error{ErrorCode::kInvalidConfig, std::string(type.session_timeout) + ", " + std::to_string(timeout) +
                                              ", must exceed " + type.heartbeat_interval + ", " +
                                              std::to_string(interval)};
}

}  // namespace

Result<metadata::SetTopicConfigs> PlanConfigs(const metadata::MetadataImage& image,
                                              const model::TopicConfigChange& change, bool has_sink) {
  const metadata::TopicPtr topic = image.FindTopic(change.topic);
  if (!topic) return Error{ErrorCode::kUnknownTopic, "there is no topic '" + change.topic + "'"};
  const bool internal = metadata::IsInternalTopic(topic->name);
  if (internal && change.replace)
    return Error{ErrorCode::kInvalidConfig, "the configs of an internal topic can be changed singly only"};
  metadata::SetTopicConfigs command{.id = topic->id, .set = {}, .remove = {}};
  std::set<std::string_view> names;
  for (const model::ConfigChange& one : change.changes) {
    if (!names.insert(one.name).second)
      return Error{ErrorCode::kInvalidArgument, "config '" + one.name + "' is named twice"};
    CHRONIK_RETURN_IF_ERROR(CheckChange(one));
    if (internal && std::find(kOfInternalTopics.begin(), kOfInternalTopics.end(), one.name) == kOfInternalTopics.end())
      return Error{ErrorCode::kInvalidConfig, one.name + " of an internal topic is the broker's own to decide"};
    Add(one, &command);
  }
  for (const metadata::ConfigKey& key : metadata::TopicConfigKeys()) {
    if (change.replace && IsReplaced(key) && !names.contains(key.name)) command.remove.emplace_back(key.name);
  }
  // Only what is touched: what another release has left there does not prevent a change of the rest.
  const metadata::ConfigMap after = metadata::ChangedConfigs(topic->configs, command);
  for (const std::string_view name : names) {
    const auto value = after.find(std::string(name));
    if (value != after.end()) CHRONIK_RETURN_IF_ERROR(metadata::CheckTopicConfig(name, value->second));
  }
  CHRONIK_RETURN_IF_ERROR(metadata::CheckConfigsUnclaimed(*topic, after));
  if (names.contains("min.compaction.lag.ms") || names.contains("max.compaction.lag.ms"))
    CHRONIK_RETURN_IF_ERROR(metadata::CheckCompactionLags(after));
  CHRONIK_RETURN_IF_ERROR(CheckHome(image, command.set));
  if (names.contains("storage.class") || names.contains("cleanup.policy") || names.contains("max.message.bytes")) {
    const StorageRule storage(image, after);
    for (const metadata::Partition& partition : topic->partitions)
      CHRONIK_RETURN_IF_ERROR(storage.Check(partition.replicas));
  }
  // A tiered topic can be changed through any broker, even one whose sink was removed.
  CHRONIK_RETURN_IF_ERROR(metadata::CheckTiering(after, has_sink || metadata::SettingsOf(topic->configs).tiered));
  return command;
}

Result<std::optional<metadata::SetBrokerConfigs>> PlanBrokerConfigs(const metadata::MetadataImage& image,
                                                                    const model::BrokerConfigChange& change,
                                                                    const model::Settings& settings) {
  if (!change.broker.empty() && !metadata::ParseConfigInteger(change.broker))
    return Error{ErrorCode::kInvalidArgument, "there is no broker '" + change.broker + "'"};
  const NodeId node(static_cast<uint64_t>(metadata::ParseConfigInteger(change.broker).value_or(0)));
  const bool exists = change.broker.empty() || image.FindBroker(node) != nullptr;
  const bool configured = exists && image.broker_configs().contains(node);
  metadata::SetBrokerConfigs command{node, {}, {}, false};
  std::set<std::string_view> names;
  for (const model::ConfigChange& one : change.changes) {
    if (!names.insert(one.name).second)
      return Error{ErrorCode::kInvalidArgument, "config '" + one.name + "' is named twice"};
    if (one.how == How::kDelete) {
      if (configured && image.broker_configs().at(node).contains(one.name)) command.remove.push_back(one.name);
      continue;
    }
    const auto value = ValueOfBrokerConfig(one, settings);
    if (!value.ok()) return value.error();
    command.set.emplace(one.name, *value);
  }
  for (const metadata::ConfigKey& key : metadata::DynamicBrokerConfigKeys()) {
    if (change.replace && configured && IsReplaced(key) && !names.contains(key.name))
      command.remove.emplace_back(key.name);
  }
  if (command.set.empty() && command.remove.empty()) return std::optional<metadata::SetBrokerConfigs>();
  if (!exists) return Error{ErrorCode::kInvalidArgument, "there is no broker '" + change.broker + "'"};
  if (command.set.contains(metadata::kDeleteTopicEnable) && node != NodeId{})
    return Error{ErrorCode::kInvalidArgument, "delete.topic.enable can only be set for all brokers (--entity-default)"};
  return std::optional(std::move(command));
}

Result<metadata::ChangeGroupConfigs> PlanGroupConfigs(const metadata::MetadataImage& image,
                                                      std::span<const metadata::GroupConfigs> types,
                                                      const metadata::ConfigMap& static_configs,
                                                      const std::string& group,
                                                      const std::vector<model::ConfigChange>& changes, bool replace) {
  if (group.empty()) return Error{ErrorCode::kInvalidArgument, "configs are of one group, not of all"};
  metadata::ChangeGroupConfigs command{group, {}};
  for (const model::ConfigChange& one : changes) {
    const auto type = std::ranges::find_if(types, [&](const auto& t) { return FindKey(t.keys, one.name) != nullptr; });
    if (type == types.end() && one.how == How::kDelete) continue;  // as in Kafka
    if (type == types.end()) return Error{ErrorCode::kInvalidConfig, "unknown group config '" + one.name + "'"};
    const metadata::ConfigKey* const key = FindKey(type->keys, one.name);
    const auto [entry, added] = command.configs.try_emplace(one.name);
    if (!added) return Error{ErrorCode::kInvalidArgument, "config '" + one.name + "' is named twice"};
    if (one.how == How::kDelete) continue;
    const auto value = ScalarValue(*key, ResolveListChange(*key, image.clients().group_configs.Find(group), one));
    if (!value.ok()) return value.error();
    if (type->check != nullptr) CHRONIK_RETURN_IF_ERROR(type->check(one.name, *value));
    entry->second = *value;
  }
  for (const metadata::GroupConfigs& type : types) {
    for (const metadata::ConfigKey& key : type.keys) {
      if (replace && IsReplaced(key)) command.configs.try_emplace(std::string(key.name));
    }
    CHRONIK_RETURN_IF_ERROR(CheckGroupTiming(image, command, type, static_configs));
  }
  return command;
}

Result<metadata::ChangeResourceConfigs> PlanResourceConfigs(const metadata::MetadataImage& image,
                                                            const metadata::ConfigResource& type,
                                                            const std::string& name,
                                                            const std::vector<model::ConfigChange>& changes,
                                                            bool replace) {
  const std::string noun = type.noun;
  if (name.empty()) return Error{ErrorCode::kInvalidArgument, "a " + noun + " needs a name"};
  metadata::ChangeResourceConfigs command{{type.type, name}, {}};
  const metadata::ConfigMap* const before = image.clients().resource_configs.Find(command.resource);
  metadata::ConfigMap after = before != nullptr && !replace ? *before : metadata::ConfigMap();
  for (const model::ConfigChange& one : changes) {
    const metadata::ConfigKey* const key = FindKey(type.keys, one.name);
    if (key == nullptr) return Error{ErrorCode::kInvalidArgument, "a " + noun + " has no config '" + one.name + "'"};
    const auto [entry, added] = command.configs.try_emplace(one.name);
    if (!added) return Error{ErrorCode::kInvalidArgument, "config '" + one.name + "' is named twice"};
    if (one.how == How::kDelete) {
      after.erase(one.name);
      continue;
    }
    const auto value = ScalarValue(*key, ResolveListChange(*key, &after, one));
    if (!value.ok()) return value.error();
    entry->second = after[one.name] = *value;
  }
  for (const metadata::ConfigKey& key : type.keys) {
    if (replace) command.configs.try_emplace(std::string(key.name));
  }
  CHRONIK_RETURN_IF_ERROR(type.check(image, name, after));
  return command;
}

}  // namespace chronik::planner
