// SPDX-License-Identifier: Apache-2.0
// Kafka's requests for the configs of topics, brokers, loggers and groups.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/protocol/generated/describe_configs.h"
#include "tools/ctl/command.h"

namespace chronik::ctl {

// Kafka's resource types.
enum class ConfigOwner : int8_t { kTopic = 2, kBroker = 4, kLogger = 8, kClientMetrics = 16, kGroup = 32 };

using ConfigValues = std::map<std::string, std::string>;
using ConfigChanges = std::map<std::string, std::optional<std::string>>;  // no value: back to the default
using DescribedConfigs = std::vector<protocol::DescribeConfigsResponse::DescribeConfigsResourceResult>;

inline constexpr const char* kDeadLetterTopicConfig = "errors.deadletterqueue.topic.name";

// Keeps a request below the broker's limit on list elements.
inline constexpr size_t kResourcesPerRequest = 200;

// Returns the configs by the name of their owner. The broker "" stands for the defaults of all brokers.
std::map<std::string, DescribedConfigs> DescribeConfigs(
    const Globals& globals, ConfigOwner owner, const std::set<std::string>& names,
    const std::optional<std::vector<std::string>>& keys = std::nullopt);
// Leaves out the configs that a topic or a group inherits.
ConfigValues OwnConfigs(const DescribedConfigs& configs);
// "topic", "group", "broker", "cluster", "file" or "default".
std::string ConfigOrigin(int8_t source);
// Selects the topics that a link or a restore writes to.
std::set<std::string> LinkedTopics(const Globals& globals, const std::set<std::string>& topics);

void AlterConfigs(const Globals& globals, ConfigOwner owner, const std::string& name, const ConfigChanges& changes,
                  bool validate_only = false);
// As in Kafka, a broker deletes an unknown key without an error, so a mistyped deletion would seem to be done.
void RefuseUnknownGroupConfigs(const Globals& globals, const std::string& group, const ConfigChanges& changes);
ConfigChanges ParseConfigChanges(const std::vector<std::string>& pairs);

}  // namespace chronik::ctl
