// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/configs.h"

#include <algorithm>

#include "kernel/metadata/link.h"
#include "kernel/metadata/link_cut.h"
#include "kernel/protocol/generated/incremental_alter_configs.h"
#include "tools/ctl/kafka_cluster.h"
#include "tools/ctl/output.h"
#include "tools/ctl/quantities.h"

namespace chronik::ctl {
namespace {

std::string ConfigSubject(ConfigOwner owner, const std::string& name) {
  if (owner == ConfigOwner::kTopic) return "topic '" + name + "'";
  if (owner == ConfigOwner::kGroup) return "group '" + name + "'";
  if (owner == ConfigOwner::kClientMetrics) return "subscription '" + name + "'";
  return name.empty() ? "the configs of all brokers" : "node " + name;
}

}  // namespace

std::map<std::string, DescribedConfigs> DescribeConfigs(const Globals& globals, ConfigOwner owner,
                                                        const std::set<std::string>& names,
                                                        const std::optional<std::vector<std::string>>& keys) {
  std::map<std::string, DescribedConfigs> described;
  for (auto name = names.begin(); name != names.end();) {
    protocol::DescribeConfigsRequest request;
    for (; name != names.end() && request.resources.size() < kResourcesPerRequest; ++name)
      request.resources.push_back({static_cast<int8_t>(owner), *name, keys});
    for (auto& result : Ask<protocol::DescribeConfigsResponse>(globals, request).results) {
      CheckKafka(result.error_code, ConfigSubject(owner, result.resource_name), result.error_message);
      described[result.resource_name] = std::move(result.configs);
    }
  }
  return described;
}

std::string ConfigOrigin(int8_t source) {
  switch (source) {
    case 1: return "topic";
    case 2: return "broker";
    case 3: return "cluster";
    case 4: return "file";
    case 8: return "group";
    default: return "default";
  }
}

ConfigValues OwnConfigs(const DescribedConfigs& configs) {
  ConfigValues own;
  for (const auto& config : configs) {
    const std::string origin = ConfigOrigin(config.config_source);
    if (origin == "topic" || origin == "group") own[config.name] = config.value.value_or("");
  }
  return own;
}

std::set<std::string> LinkedTopics(const Globals& globals, const std::set<std::string>& topics) {
  const std::vector<std::string> keys = {metadata::kOriginConfig};  // reveals all configs of the link
  std::set<std::string> linked;
  for (const auto& [topic, configs] : DescribeConfigs(globals, ConfigOwner::kTopic, topics, keys)) {
    metadata::ConfigMap values;
    for (const auto& config : configs) values[config.name] = config.value.value_or("");
    if (IsReadOnly(metadata::TopicLinkOf(values).phase) || values.contains(metadata::kLeftBehindConfig))
      linked.insert(topic);
  }
  return linked;
}

void AlterConfigs(const Globals& globals, ConfigOwner owner, const std::string& name, const ConfigChanges& changes,
                  bool validate_only) {
  constexpr int8_t kSetOperation = 0;
  constexpr int8_t kDeleteOperation = 1;
  protocol::IncrementalAlterConfigsRequest request;
  request.validate_only = validate_only;
  request.resources.push_back({static_cast<int8_t>(owner), name, {}});
  for (const auto& [key, value] : changes)
    request.resources.back().configs.push_back({key, value ? kSetOperation : kDeleteOperation, value});
  const auto result = Ask<protocol::IncrementalAlterConfigsResponse>(globals, request).responses.at(0);
  CheckKafka(result.error_code, ConfigSubject(owner, name), result.error_message);
}

void RefuseUnknownGroupConfigs(const Globals& globals, const std::string& group, const ConfigChanges& changes) {
  if (std::ranges::all_of(changes, [](const auto& change) { return change.second.has_value(); })) return;
  const DescribedConfigs known = DescribeConfigs(globals, ConfigOwner::kGroup, {group}).at(group);
  for (const auto& [key, value] : changes) {
    if (!value && std::ranges::count(known, key, &DescribedConfigs::value_type::name) == 0)
      throw Failure(kFailed, "unknown group config '" + Text(key) + "'");
  }
}

ConfigChanges ParseConfigChanges(const std::vector<std::string>& pairs) {
  ConfigChanges changes;
  for (const std::string& pair : pairs) {
    const size_t equals = pair.find('=');
    if (equals == std::string::npos) throw Failure(kUsage, pair + " is not KEY=VALUE");
    const std::string name = pair.substr(0, equals);
    if (!changes.emplace(name, PlainConfigValue(name, pair.substr(equals + 1))).second)
      throw Failure(kUsage, name + " is given twice");
  }
  return changes;
}

}  // namespace chronik::ctl
