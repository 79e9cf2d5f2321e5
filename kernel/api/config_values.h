// SPDX-License-Identifier: Apache-2.0
// What a config is worth on this broker: set for the topic, by the broker's own settings, or Kafka's default; for
// DescribeConfigs and CreateTopics.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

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
  kDefault = 5
};

struct ConfigValue {
  std::string value;
  ConfigSource source = ConfigSource::kDefault;
};

// Of a broker config: what the broker runs with.
ConfigValue BrokerConfigValue(const model::Settings& settings, const metadata::ConfigKey& key);
// Of a topic's config that the topic does not set: its synonym of the broker, if there is one.
ConfigValue InheritedConfigValue(const model::Settings& settings, const metadata::ConfigKey& key);
ConfigValue TopicConfigValue(const model::Settings& settings, const metadata::Topic& topic,
                             const metadata::ConfigKey& key);

}  // namespace chronik::api
