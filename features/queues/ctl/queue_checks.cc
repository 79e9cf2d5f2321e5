// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/queue_checks.h"

#include <algorithm>
#include <format>
#include <iostream>
#include <set>

#include "features/queues/ctl/rights.h"
#include "features/queues/pure/share_config.h"
#include "kernel/base/printable.h"
#include "kernel/metadata/config_value.h"
#include "kernel/protocol/generated/describe_configs.h"

namespace chronik::ctl {
namespace {

std::string ValueIn(const ConfigValues& configs, const std::string& name) {
  const auto found = configs.find(name);
  return found != configs.end() ? found->second : "";
}

// The delay and all pauses of a job that uses up its deliveries.
int64_t LongestWaitMs(ConfigValues configs) {
  for (const auto& key : metadata::ShareConfigKeys()) configs.emplace(key.name, key.default_value);
  const auto number = [&](const char* name) { return metadata::ParseConfigInteger(configs[name]).value_or(0); };
  int64_t total = number("share.delivery.delay.ms");
  int64_t pause = number("share.retry.backoff.ms");
  for (int64_t delivery = 1; delivery < number("share.delivery.count.limit"); ++delivery) {
    pause = std::min(pause, number("share.retry.backoff.max.ms"));
    total += pause;
    pause *= 2;
  }
  return total;
}

bool HasPolicy(const ConfigValues& topic_configs, const char* policy) {
  return ValueIn(topic_configs, "cleanup.policy").contains(policy);
}

void WarnOfRetention(const Globals& globals, const std::string& topic, int64_t wait_ms) {
  try {
    const ConfigValues configs = ReadTopicConfigs(globals, topic);
    const int64_t retention = metadata::ParseConfigInteger(ValueIn(configs, "retention.ms")).value_or(-1);
    if (retention < 0 || wait_ms <= retention || !HasPolicy(configs, "delete")) return;
    WarnOperator(
        std::format("the delay and all pauses take {} ms, but topic '{}' has retention.ms={}, so jobs can be deleted "
                    "while they wait",
                    wait_ms, topic, retention));
  } catch (const Failure& failure) {
    WarnOperator(std::string("retention.ms is not checked: ") + failure.what());
  }
}

void WarnOfLetterTopic(const Globals& globals, const std::string& topic) {
  const std::string subject = "dead-letter topic '" + topic + "'";
  const std::string effect = ", so no job can be given up; `queue create --dead-letters` prepares it";
  try {
    const ConfigValues configs = ReadTopicConfigs(globals, topic);
    if (!AcceptsLetters(configs))
      WarnOperator(std::format("{} lacks {}=true{}", subject, metadata::kDeadLetterOptIn, effect));
    if (HasPolicy(configs, "compact"))
      WarnOperator(subject + " is compacted, so the letters of jobs with the same key replace each other");
  } catch (const Failure& failure) {
    WarnOperator(failure.code == kNotFound ? subject + " does not exist" + effect
                                           : subject + " is not checked: " + failure.what());
  }
}

}  // namespace

ConfigValues ReadTopicConfigs(const Globals& globals, const std::string& topic) {
  protocol::DescribeConfigsRequest request;
  request.resources.push_back({kTopicResource, topic, std::nullopt});
  const auto result = Ask<protocol::DescribeConfigsResponse>(globals, request).results.at(0);
  Needing("describe_configs", [&] { CheckKafka(result.error_code, "topic '" + topic + "'", result.error_message); });
  ConfigValues configs;
  for (const auto& config : result.configs) configs[config.name] = config.value.value_or("");
  return configs;
}

bool AcceptsLetters(const ConfigValues& topic_configs) {
  return metadata::SameConfigValue(*metadata::FindTopicConfig(metadata::kDeadLetterOptIn),
                                   ValueIn(topic_configs, metadata::kDeadLetterOptIn), "true");
}

void RefuseLetterLoop(const ConfigValues& configs, const std::set<std::string>& topics) {
  const std::string topic = ValueIn(configs, kDeadLetterTopicConfig);
  if (!topic.empty() && topics.contains(topic))
    throw Failure(kUsage, "the queue cannot consume its dead-letter topic '" + topic +
                              "': a rejected job would come back without end");
}

void WarnOfRisks(const Globals& globals, const ConfigValues& configs, const std::set<std::string>& topics) {
  if (const int64_t wait_ms = LongestWaitMs(configs); wait_ms > 0) {
    for (const std::string& topic : topics) WarnOfRetention(globals, topic, wait_ms);
  }
  if (const std::string topic = ValueIn(configs, kDeadLetterTopicConfig); !topic.empty())
    WarnOfLetterTopic(globals, topic);
}

void WarnOperator(const std::string& text) { std::println(std::cerr, "chronikctl: warning: {}", Printable(text)); }

}  // namespace chronik::ctl
