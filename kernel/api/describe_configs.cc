// SPDX-License-Identifier: Apache-2.0
// DescribeConfigs (key 32): the configs of topics, of groups, and of this broker and its loggers, with their origin and
// documentation.
#include "kernel/protocol/generated/describe_configs.h"

#include <algorithm>
#include <utility>

#include "kernel/api/call_scan.h"
#include "kernel/api/config_values.h"
#include "kernel/api/errors.h"
#include "kernel/api/owners.h"
#include "kernel/api/table.h"
#include "kernel/base/logger_levels.h"
#include "kernel/metadata/config_value.h"
#include "kernel/metadata/dynamic_config.h"
#include "kernel/metadata/link.h"
#include "kernel/metadata/link_cut.h"
#include "kernel/metadata/owners.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::api {
namespace {

using protocol::DescribeConfigsRequest;
using protocol::DescribeConfigsResponse;

// MirrorMaker is a Java client, and copies no read-only config. Other libraries, such as kafka-python, refuse to change
// one.
bool MayBeMirrorMaker(const security::Session& session) {
  return session.software_name.empty() || session.software_name == "apache-kafka-java";
}

// Describes one resource.
struct ConfigDescriber {
  // Null and empty lists ask for everything.
  bool IsAskedFor(std::string_view name) const {
    const auto& keys = resource.configuration_keys;
    return !keys || keys->empty() || std::ranges::find(*keys, name) != keys->end();
  }

  void Add(const metadata::ConfigKey& key, const ConfigValues& values, bool read_only = false) const {
    if (!IsAskedFor(key.name)) return;
    auto& config = out.configs.emplace_back();
    config.name = std::string(key.name);
    // As Kafka shows it: parsed and printed again.
    const std::string& value = values.front().value;
    config.value = key.type == metadata::ConfigType::kList ? metadata::ChangeConfigList("", value, false)
                                                           : std::string(metadata::TrimConfigValue(value));
    config.read_only = read_only;
    config.config_source = static_cast<int8_t>(values.front().source);
    config.config_type = static_cast<int8_t>(key.type);
    if (request.include_documentation) {
      config.documentation = std::string(key.doc);
      if (key.use == metadata::ConfigUse::kNoEffect)
        config.documentation = (resource.resource_type == kGroupResource
                                    ? "Accepted, has no effect. "
                                    : "Accepted, has no effect: this broker's log store has no such setting. ") +
                               *config.documentation;
    }
    for (const ConfigValue& synonym : values) {
      if (request.include_synonyms && !synonym.name.empty())
        config.synonyms.push_back({std::string(synonym.name), synonym.value, static_cast<int8_t>(synonym.source)});
    }
  }

  void AddOrigin(const metadata::Topic& topic) const {
    for (const auto& [name, value] : topic.configs) {
      if (!metadata::IsLinkConfig(name)) continue;
      auto& config = out.configs.emplace_back();
      config.name = name;
      config.value = value;
      config.read_only = true;
      config.config_source = static_cast<int8_t>(ConfigSource::kDefault);
    }
  }

  Status OfTopic() const {
    const metadata::TopicPtr topic = image.FindTopic(resource.resource_name);
    if (!topic) {
      CHRONIK_RETURN_IF_ERROR(metadata::ValidateTopicName(resource.resource_name));
      return Error{ErrorCode::kUnknownTopic, "there is no topic '" + resource.resource_name + "'"};
    }
    for (const metadata::ConfigKey& key : metadata::TopicConfigKeys()) {
      if (IsShown(image, *topic, key))
        Add(key, TopicConfigValues(settings, image, *topic, key), key.chronik_only && may_be_mirror_maker);
    }
    if (resource.configuration_keys && std::ranges::count(*resource.configuration_keys, metadata::kOriginConfig) > 0)
      AddOrigin(*topic);
    return {};
  }

  Status OfGroup() const {
    if (resource.resource_name.empty()) return Error{ErrorCode::kInvalidArgument, "a group has a name"};
    for (const metadata::GroupConfigs& type : rows.group_configs) {
      for (const metadata::ConfigKey& key : type.keys)
        Add(key, GroupConfigValues(settings, image, resource.resource_name, key));
    }
    return {};
  }

  Status OfAdded(const metadata::ConfigResource& type) const {
    if (resource.resource_name.empty())
      return Error{ErrorCode::kInvalidArgument, std::string("a ") + type.noun + " has a name"};
    const metadata::ConfigMap* const configs =
        image.clients().resource_configs.Find(metadata::ResourceName(type.type, resource.resource_name));
    for (const metadata::ConfigKey& key : type.keys) {
      ConfigValues values;
      if (const std::string name(key.name); configs != nullptr && configs->contains(name))
        values.push_back({key.name, configs->at(name), static_cast<ConfigSource>(type.source)});
      values.push_back({"", std::string(key.default_value)});
      Add(key, values);
    }
    return {};
  }

  Status CheckOwnId() const {
    if (resource.resource_name == std::to_string(settings.node_id.value)) return {};
    return Error{ErrorCode::kInvalidArgument, "ask broker " + resource.resource_name + " itself"};
  }

  // Without a name it asks for the defaults of all brokers.
  Status OfBroker() const {
    if (!resource.resource_name.empty()) CHRONIK_RETURN_IF_ERROR(CheckOwnId());
    const NodeId node = resource.resource_name.empty() ? NodeId{} : settings.node_id;
    const auto dynamic = metadata::DynamicBrokerConfigKeys();
    for (const metadata::ConfigKey& key : metadata::BrokerConfigKeys()) {
      Add(key, BrokerConfigValues(settings, image, node, key),
          std::ranges::count(dynamic, key.name, &metadata::ConfigKey::name) == 0);
    }
    // As in Kafka, throttles and the defaults of all brokers are listed only with their dynamic values.
    for (const metadata::ConfigKey& key : dynamic) {
      ConfigValues values = BrokerConfigValues(settings, image, node, key);
      if (node == NodeId{} || key.name.ends_with(".throttled.rate") || key.name == metadata::kStoreMoveRate) {
        std::erase_if(values, [](const ConfigValue& value) {
          return value.source == ConfigSource::kDefault || value.source == ConfigSource::kStaticBroker;
        });
      }
      if (!values.empty() && metadata::FindBrokerConfig(key.name) == nullptr) Add(key, values);
    }
    if (node != NodeId{}) AddOtherStaticConfigs();
    return {};
  }

  // No table has their types, so those are unknown to the client.
  void AddOtherStaticConfigs() const {
    for (const auto& [name, value] : settings.static_configs) {
      if (!IsAskedFor(name) || std::ranges::any_of(out.configs, [&](const auto& one) { return one.name == name; }))
        continue;
      auto& config = out.configs.emplace_back();
      config.name = name;
      config.value = value;
      config.read_only = true;
      config.config_source = static_cast<int8_t>(ConfigSource::kStaticBroker);
    }
  }

  Status OfLogger() const {
    CHRONIK_RETURN_IF_ERROR(CheckOwnId());
    const LoggerLevels levels = CurrentLoggerLevels();
    for (const std::string_view logger : LoggerLevels::Names()) {
      Add({logger, metadata::ConfigType::kString, "", "", metadata::ConfigUse::kHonoured,
           "The log level, until the broker restarts."},
          {{"", std::string(NameOf(levels.OfLogger(logger))), ConfigSource::kDynamicLogger}});
    }
    return {};
  }

  Status Describe(const Access& access) const {
    const int8_t type = resource.resource_type;
    if (type == metadata::kOwnerResource) return DescribeOwners(access, image, resource.resource_name, out);
    if (IsDenied(out, CheckConfigResource(access, AclOperation::kDescribeConfigs, type, resource.resource_name)))
      return {};
    if (type == kTopicResource) return OfTopic();
    if (type == kGroupResource) return OfGroup();
    if (type == kBrokerResource) return OfBroker();
    if (type == kLoggerResource) return OfLogger();
    if (const metadata::ConfigResource* const row = rows.FindResource(type)) return OfAdded(*row);
    return UnknownConfigResource(type);
  }

  const Rows& rows;
  const model::Settings& settings;
  const metadata::MetadataImage& image;
  const bool may_be_mirror_maker;
  const DescribeConfigsRequest& request;
  const DescribeConfigsRequest::DescribeConfigsResource& resource;
  DescribeConfigsResponse::DescribeConfigsResult& out;
};

class ConfigScan final : public CallScan {
 public:
  ConfigScan(CallPtr asking, DescribeConfigsRequest request)
      : CallScan(std::move(asking), request.resources.size(), kConfigsPerResource), request_(std::move(request)) {}

 private:
  static constexpr size_t kConfigsPerResource = 40;  // roughly

  size_t Open(size_t list) override {
    const auto& resource = request_.resources[list];
    auto& out = response_.results.emplace_back();
    out.resource_type = resource.resource_type;
    out.resource_name = resource.resource_name;
    const metadata::ImagePtr image = call().broker.cluster.image();
    const ConfigDescriber describer{call().services.rows(),
                                    call().broker.cluster.settings(),
                                    *image,
                                    MayBeMirrorMaker(call().session),
                                    request_,
                                    resource,
                                    out};
    if (const Status described = describer.Describe(call().access); !described.ok()) SetError(out, described.error());
    return 0;
  }
  void Finish() override { call().Reply(response_); }

  const DescribeConfigsRequest request_;
  DescribeConfigsResponse response_;
};

}  // namespace

void HandleDescribeConfigs(CallPtr call) {
  DescribeConfigsRequest request;
  if (!call->Decode(&request)) return;
  DropRepeated(request.resources, [](const auto& r) { return std::pair(r.resource_type, r.resource_name); });
  CallScan::Run(std::make_unique<ConfigScan>(std::move(call), std::move(request)));
}

}  // namespace chronik::api
