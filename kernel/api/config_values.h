// SPDX-License-Identifier: Apache-2.0
// The values of a config on this broker, for DescribeConfigs and CreateTopics: the topic's, the dynamic ones, the
// broker's own setting, and Kafka's default.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/api/access.h"
#include "kernel/metadata/image.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/model/settings.h"

namespace chronik::api {

// As DescribeConfigs names them (KIP-226).
enum class ConfigSource : int8_t {
  kTopic = 1,
  kDynamicBroker = 2,
  kDynamicDefault = 3,
  kStaticBroker = 4,
  kDefault = 5,
  kDynamicLogger = 6,
  kGroup = 8,
};

// Kafka's ConfigResource.Type.
inline constexpr int8_t kTopicResource = 2;
inline constexpr int8_t kBrokerResource = 4;
inline constexpr int8_t kLoggerResource = 8;
inline constexpr int8_t kClientMetricsResource = 16;
inline constexpr int8_t kGroupResource = 32;

inline Error UnknownConfigResource(int8_t type) {
  return {ErrorCode::kInvalidArgument,
          "only topics (2), brokers (4), their loggers (8) and groups (32) have configs, not " + std::to_string(type)};
}

// Access::Check for the configs of a resource. Those of topics and groups have their own ACLs; all others need the
// cluster's.
inline int16_t CheckConfigResource(const Access& access, AclOperation operation, int8_t type, const std::string& name) {
  if (type == kTopicResource) return access.Check({operation, ResourceType::kTopic}, name);
  if (type == kGroupResource) return access.Check({operation, ResourceType::kGroup}, name);
  return access.Check({operation, ResourceType::kCluster});
}

struct ConfigValue {
  std::string_view name;  // of the config or of its synonym
  std::string value;
  ConfigSource source = ConfigSource::kDefault;
};

// The values of a config, the one in effect first and the default last.
using ConfigValues = std::vector<ConfigValue>;

// `node` is this broker, or 0 to leave its own dynamic configs out.
ConfigValues BrokerConfigValues(const model::Settings& settings, const metadata::MetadataImage& image, NodeId node,
                                const metadata::ConfigKey& key);
// The configs of datacenters and of validators are shown only where they are in use.
bool IsShown(const metadata::MetadataImage& image, const metadata::Topic& topic, const metadata::ConfigKey& topic_key);
ConfigValues TopicConfigValues(const model::Settings& settings, const metadata::MetadataImage& image,
                               const metadata::Topic& topic, const metadata::ConfigKey& key);
ConfigValues GroupConfigValues(const model::Settings& settings, const metadata::MetadataImage& image,
                               const std::string& group, const metadata::ConfigKey& key);

}  // namespace chronik::api
