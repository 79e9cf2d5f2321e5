// SPDX-License-Identifier: Apache-2.0
// DescribeConfigs (key 32): the configs of topics and of this broker, with their origin and documentation.
#include "kernel/protocol/generated/describe_configs.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "kernel/api/config_values.h"
#include "kernel/api/errors.h"
#include "kernel/api/table.h"
#include "kernel/metadata/config_value.h"
#include "kernel/metadata/image.h"
#include "kernel/metadata/replication_throttle.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::api {
namespace {

using protocol::DescribeConfigsRequest;
using protocol::DescribeConfigsResponse;

constexpr int8_t kTopicResource = 2;
constexpr int8_t kBrokerResource = 4;
// `topic` null: the broker's own.
void Describe(const Call& call, const DescribeConfigsRequest& request, const metadata::ConfigKey& key,
              const metadata::Topic* topic, DescribeConfigsResponse::DescribeConfigsResult& out) {
  const model::Settings& settings = call.broker.cluster.settings();
  const ConfigValue value =
      topic != nullptr ? TopicConfigValue(settings, *topic, key) : BrokerConfigValue(settings, key);
  auto& config = out.configs.emplace_back();
  config.name = std::string(key.name);
  // As Kafka shows it: parsed and printed again.
  config.value = key.type == metadata::ConfigType::kList ? metadata::ChangeConfigList("", value.value, false)
                                                         : std::string(metadata::TrimConfigValue(value.value));
  config.read_only = topic == nullptr;
  config.config_source = static_cast<int8_t>(value.source);
  config.config_type = static_cast<int8_t>(key.type);
  if (request.include_documentation) {
    config.documentation = std::string(key.doc);
    if (key.use == metadata::ConfigUse::kNoEffect)
      config.documentation =
          "Accepted, has no effect: this broker's log store has no such setting. " + *config.documentation;
  }
  if (!request.include_synonyms) return;
  const auto add = [&config](std::string_view name, std::string text, ConfigSource source) {
    config.synonyms.push_back({std::string(name), std::move(text), static_cast<int8_t>(source)});
  };
  if (value.source == ConfigSource::kTopic) add(key.name, value.value, value.source);
  const std::string_view broker_name = topic != nullptr ? key.broker_name : key.name;
  if (broker_name.empty()) return;
  const ConfigValue inherited = topic != nullptr ? InheritedConfigValue(settings, key) : value;
  if (inherited.source == ConfigSource::kStaticBroker) add(broker_name, inherited.value, inherited.source);
  add(broker_name, std::string(key.default_value), ConfigSource::kDefault);
}

// Null and empty lists ask for everything.
bool IsAskedFor(const DescribeConfigsRequest::DescribeConfigsResource& resource, std::string_view name) {
  const auto& keys = resource.configuration_keys;
  return !keys || keys->empty() || std::ranges::find(*keys, name) != keys->end();
}

// As in Kafka, these are listed only while they are set. `node` 0 asks for the defaults of all brokers.
void DescribeDynamic(const metadata::MetadataImage& image, NodeId node, const DescribeConfigsRequest& request,
                     const metadata::ConfigKey& key, DescribeConfigsResponse::DescribeConfigsResult& out) {
  const std::string name(key.name);
  std::vector<DescribeConfigsResponse::DescribeConfigsSynonym> values;
  for (const auto& [owner, configs] : image.broker_configs()) {
    if ((owner != node && owner != NodeId{}) || !configs.contains(name)) continue;
    const ConfigSource source = owner == NodeId{} ? ConfigSource::kDynamicDefault : ConfigSource::kDynamicBroker;
    values.insert(values.begin(), {name, configs.at(name), static_cast<int8_t>(source)});
  }
  if (values.empty()) return;
  auto& config = out.configs.emplace_back();
  config.name = name;
  config.value = values.front().value;
  config.config_source = values.front().source;
  config.config_type = static_cast<int8_t>(key.type);
  if (request.include_documentation) config.documentation = std::string(key.doc);
  if (request.include_synonyms) config.synonyms = std::move(values);
}

void Refuse(DescribeConfigsResponse::DescribeConfigsResult& out, ErrorCode code, std::string why) {
  out.error_code = ToCode(code);
  out.error_message = std::move(why);
}

}  // namespace

void HandleDescribeConfigs(CallPtr call) {
  DescribeConfigsRequest request;
  if (!call->Decode(&request)) return;
  DropRepeated(request.resources, [](const auto& r) { return std::pair(r.resource_type, r.resource_name); });
  DescribeConfigsResponse response;
  const metadata::ImagePtr image = call->broker.cluster.image();
  for (const auto& resource : request.resources) {
    auto& out = response.results.emplace_back();
    out.resource_type = resource.resource_type;
    out.resource_name = resource.resource_name;
    if (resource.resource_type == kTopicResource) {
      const metadata::TopicPtr topic = image->FindTopic(resource.resource_name);
      if (!topic) {
        const Status valid = metadata::ValidateTopicName(resource.resource_name);
        valid.ok() ? Refuse(out, ErrorCode::kUnknownTopic, "there is no topic '" + resource.resource_name + "'")
                   : Refuse(out, valid.error().code, valid.error().message);
        continue;
      }
      for (const metadata::ConfigKey& key : metadata::TopicConfigKeys()) {
        if (IsAskedFor(resource, key.name)) Describe(*call, request, key, topic.get(), out);
      }
    } else if (resource.resource_type == kBrokerResource) {
      if (!resource.resource_name.empty() &&
          resource.resource_name != std::to_string(call->broker.cluster.settings().node_id.value)) {
        Refuse(out, ErrorCode::kInvalidArgument, "ask broker " + resource.resource_name + " itself");
        continue;
      }
      for (const metadata::ConfigKey& key : metadata::BrokerConfigKeys()) {
        if (IsAskedFor(resource, key.name)) Describe(*call, request, key, nullptr, out);
      }
      const NodeId node = resource.resource_name.empty() ? NodeId{} : call->broker.cluster.settings().node_id;
      for (const metadata::ConfigKey& key : metadata::DynamicBrokerConfigKeys()) {
        if (IsAskedFor(resource, key.name)) DescribeDynamic(*image, node, request, key, out);
      }
    } else {
      Refuse(out, ErrorCode::kInvalidArgument, "only topics (2) and brokers (4) have configs here");
    }
  }
  call->Reply(response);
}

}  // namespace chronik::api
