// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/queue_config.h"

#include "features/queues/ctl/queue.h"
#include "features/queues/ctl/queue_checks.h"
#include "features/queues/ctl/rights.h"
#include "features/queues/pure/share_config.h"
#include "kernel/metadata/config_value.h"
#include "kernel/protocol/generated/describe_configs.h"
#include "tools/ctl/configs.h"
#include "tools/ctl/group_client.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

auto DescribeQueueConfigs(const Globals& globals, const std::string& group) {
  protocol::DescribeConfigsRequest request;
  request.resources.push_back({kGroupResource, group, std::nullopt});
  auto result = Ask<protocol::DescribeConfigsResponse>(globals, request).results.at(0);
  Needing("describe_configs", [&] { CheckKafka(result.error_code, "group '" + group + "'", result.error_message); });
  std::erase_if(result.configs, [](const auto& config) { return !metadata::IsShareConfig(config.name); });
  return result.configs;
}

// The broker keeps configs for any name, so it would accept a mistyped one.
std::set<std::string> RequireQueue(const Globals& globals, const std::string& group) {
  const auto topics = TopicsOfQueue(globals, group);
  if (!topics) throw Failure(kNotFound, "there is no queue '" + group + "'; `queue create` makes one");
  return *topics;
}

}  // namespace

ConfigValues ReadQueueConfigs(const Globals& globals, const std::string& group) {
  ConfigValues configs;
  for (const auto& config : DescribeQueueConfigs(globals, group)) {
    if (config.config_source == kGroupSource) configs[config.name] = config.value.value_or("");
  }
  return configs;
}

void AlterQueueConfigs(const Globals& globals, const std::string& group, const QueueConfigChanges& changes,
                       bool validate_only) {
  Needing("alter_configs", [&] { AlterConfigs(globals, ConfigOwner::kGroup, group, changes, validate_only); });
}

ConfigValues WithChanges(ConfigValues configs, const QueueConfigChanges& changes) {
  for (const auto& [name, value] : changes) {
    configs.erase(name);
    if (value) configs.emplace(name, metadata::TrimConfigValue(*value));
  }
  return configs;
}

int QueueConfigGet(const Globals& globals, const std::string& group) {
  RequireQueue(globals, group);
  Json::Value out;
  out["group"] = group;
  Table table({"CONFIG", "VALUE", "FROM"});
  for (const auto& config : DescribeQueueConfigs(globals, group)) {
    Json::Value& one = out["configs"][config.name];
    one["value"] = config.value.value_or("");
    one["from"] = config.config_source == kGroupSource ? "group" : "default";
    table.Add({config.name, Text(one["value"]), Text(one["from"])});
  }
  return PrintOutcome(globals, out, table);
}

int QueueConfigChange(const Globals& globals, const std::string& group, const QueueConfigChanges& changes) {
  AlterQueueConfigs(globals, group, changes, /*validate_only=*/true);
  RefuseUnknownGroupConfigs(globals, group, changes);
  const std::set<std::string> topics = RequireQueue(globals, group);
  const ConfigValues configs = WithChanges(ReadQueueConfigs(globals, group), changes);
  if (changes.contains(kDeadLetterTopicConfig)) RefuseLetterLoop(configs, topics);
  AlterQueueConfigs(globals, group, changes);
  WarnOfRisks(globals, configs, topics);
  Json::Value out;
  out["group"] = group;
  out["changed"] = true;
  return PrintOutcome(globals, out, "queue " + Text(out["group"]) + " changed");
}

}  // namespace chronik::ctl
