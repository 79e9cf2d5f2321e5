// SPDX-License-Identifier: Apache-2.0
// The configs that keep clients from deleting topics and records. For retention, see retention_guard.h.
#pragma once

#include <string>

#include "kernel/metadata/config_value.h"
#include "kernel/metadata/image.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::metadata {

inline constexpr const char* kDeletionProtection = "deletion.protection";
inline constexpr const char* kDeleteTopicEnable = "delete.topic.enable";

inline Status CheckUnprotected(const Topic& topic) {
  const auto value = topic.configs.find(kDeletionProtection);
  if (value == topic.configs.end() || !SameConfigValue(*FindTopicConfig(kDeletionProtection), value->second, "true"))
    return {};
  return Error{ErrorCode::kPolicyViolation, "topic '" + topic.name + "' has deletion.protection=true"};
}

// Any broker takes a deletion, so only the dynamic default of all brokers can be set. It outranks this broker's
// `static_configs`.
inline bool MayDeleteTopics(const MetadataImage& image, const ConfigMap& static_configs) {
  const auto dynamic = image.broker_configs().find(NodeId{});
  const bool is_dynamic = dynamic != image.broker_configs().end() && dynamic->second.contains(kDeleteTopicEnable);
  const ConfigMap& configs = is_dynamic ? dynamic->second : static_configs;
  const auto value = configs.find(kDeleteTopicEnable);
  return value == configs.end() || SameConfigValue(*FindBrokerConfig(kDeleteTopicEnable), value->second, "true");
}

}  // namespace chronik::metadata
