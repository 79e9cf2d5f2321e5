// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/queue_config.h"

#include "features/queues/pure/share_config.h"
#include "kernel/protocol/generated/describe_configs.h"
#include "kernel/protocol/generated/incremental_alter_configs.h"
#include "tools/ctl/group_client.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

auto DescribeQueueConfigs(const Globals& globals, const std::string& group) {
  protocol::DescribeConfigsRequest request;
  request.resources.push_back({kGroupResource, group, std::nullopt});
  auto result = Ask<protocol::DescribeConfigsResponse>(globals, request).results.at(0);
  CheckKafka(result.error_code, "queue '" + group + "'", result.error_message);
  std::erase_if(result.configs, [](const auto& config) { return !metadata::IsShareConfig(config.name); });
  return result.configs;
}

}  // namespace

std::map<std::string, std::string> ReadQueueConfigs(const Globals& globals, const std::string& group) {
  std::map<std::string, std::string> configs;
  for (const auto& config : DescribeQueueConfigs(globals, group)) {
    if (config.config_source == kGroupSource) configs[config.name] = config.value.value_or("");
  }
  return configs;
}

void AlterQueueConfigs(const Globals& globals, const std::string& group, const QueueConfigChanges& changes,
                       bool validate_only) {
  constexpr int8_t kSetOperation = 0;
  constexpr int8_t kDeleteOperation = 1;
  protocol::IncrementalAlterConfigsRequest request;
  request.validate_only = validate_only;
  request.resources.push_back({kGroupResource, group, {}});
  for (const auto& [name, value] : changes)
    request.resources.back().configs.push_back({name, value ? kSetOperation : kDeleteOperation, value});
  const auto result = Ask<protocol::IncrementalAlterConfigsResponse>(globals, request).responses.at(0);
  CheckKafka(result.error_code, "queue '" + group + "'", result.error_message);
}

QueueConfigChanges ParseQueueConfigs(const std::vector<std::string>& pairs) {
  QueueConfigChanges changes;
  for (const std::string& pair : pairs) {
    const size_t equals = pair.find('=');
    if (equals == std::string::npos) throw Failure(kUsage, pair + " is not KEY=VALUE");
    changes[pair.substr(0, equals)] = pair.substr(equals + 1);
  }
  return changes;
}

int QueueConfigGet(const Globals& globals, const std::string& group) {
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
  AlterQueueConfigs(globals, group, changes);
  Json::Value out;
  out["group"] = group;
  out["changed"] = true;
  return PrintOutcome(globals, out, "queue " + Text(out["group"]) + " changed");
}

}  // namespace chronik::ctl
