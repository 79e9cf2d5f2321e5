// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/topic_config.h"

#include <iostream>
#include <optional>

#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/describe_configs.h"
#include "kernel/protocol/generated/incremental_alter_configs.h"
#include "tools/ctl/kafka_request.h"
#include "tools/ctl/output.h"
#include "tools/ctl/quantities.h"

namespace chronik::ctl {
namespace {

using protocol::IncrementalAlterConfigsRequest;

constexpr int8_t kTopicResource = 2;
constexpr int8_t kTopicSource = 1;
constexpr int8_t kSet = 0;
constexpr int8_t kDelete = 1;

void CheckAnswer(int16_t code, const std::optional<std::string>& message) {
  if (code == 0) return;
  const bool unknown = code == protocol::ToInt16(protocol::KafkaError::kUnknownTopicOrPartition);
  throw Failure(unknown ? kNotFound : kFailed, message.value_or("Kafka's error " + std::to_string(code)));
}

std::string SourceName(int8_t source) {
  if (source == kTopicSource) return "topic";
  return source == 5 ? "default" : "broker";
}

int Change(const Globals& globals, const TopicConfigOptions& options,
           std::vector<IncrementalAlterConfigsRequest::AlterableConfig> changes) {
  IncrementalAlterConfigsRequest request;
  request.resources.push_back({kTopicResource, options.topic, std::move(changes)});
  request.validate_only = options.validate_only;
  const auto answer = Ask<protocol::IncrementalAlterConfigsResponse>(globals, request);
  if (answer.responses.size() != 1) throw Failure(kFailed, "the broker's answer is not about one topic");
  CheckAnswer(answer.responses[0].error_code, answer.responses[0].error_message);
  const char* const what = options.validate_only ? "valid" : "changed";
  if (globals.json()) {
    Json::Value out;
    out["topic"] = options.topic;
    out[what] = true;
    PrintJson(out);
  } else {
    std::cout << "topic " << options.topic << (options.validate_only ? ": the change is valid\n" : " changed\n");
  }
  return kOk;
}

}  // namespace

int TopicConfigGet(const Globals& globals, const TopicConfigOptions& options) {
  protocol::DescribeConfigsRequest request;
  request.resources.push_back({kTopicResource, options.topic, std::nullopt});
  const auto answer = Ask<protocol::DescribeConfigsResponse>(globals, request);
  if (answer.results.size() != 1) throw Failure(kFailed, "the broker's answer is not about one topic");
  CheckAnswer(answer.results[0].error_code, answer.results[0].error_message);
  Json::Value out;
  out["topic"] = options.topic;
  out["configs"] = Json::Value(Json::objectValue);
  Table table({"CONFIG", "VALUE", "FROM"});
  for (const auto& config : answer.results[0].configs) {
    if (!options.all && config.config_source != kTopicSource) continue;
    Json::Value& one = out["configs"][config.name];
    one["value"] = config.value ? Json::Value(*config.value) : Json::Value();
    one["from"] = SourceName(config.config_source);
    table.Add({config.name, Text(one["value"]), Text(one["from"])});
  }
  if (globals.json()) {
    PrintJson(out);
  } else {
    table.Print();
  }
  return kOk;
}

int TopicConfigSet(const Globals& globals, const TopicConfigOptions& options) {
  std::vector<IncrementalAlterConfigsRequest::AlterableConfig> changes;
  for (const std::string& config : options.configs) {
    const size_t equals = config.find('=');
    if (equals == std::string::npos) throw Failure(kUsage, config + " is not KEY=VALUE");
    const std::string name = config.substr(0, equals);
    changes.push_back({name, kSet, PlainConfigValue(name, config.substr(equals + 1))});
  }
  return Change(globals, options, std::move(changes));
}

int TopicConfigDelete(const Globals& globals, const TopicConfigOptions& options) {
  std::vector<IncrementalAlterConfigsRequest::AlterableConfig> changes;
  for (const std::string& key : options.configs) changes.push_back({key, kDelete, std::nullopt});
  return Change(globals, options, std::move(changes));
}

}  // namespace chronik::ctl
