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
// Earlier releases would ignore both.
inline constexpr ClusterVersion kDeletionGuardVersion = kGapVersion;

inline Status CheckUnprotected(const Topic& topic) {
  const auto value = topic.configs.find(kDeletionProtection);
  if (value == topic.configs.end() || !SameConfigValue(*FindTopicConfig(kDeletionProtection), value->second, "true"))
    return {};
  return Error{ErrorCode::kPolicyViolation, "topic '" + topic.name + "' has deletion.protection=true"};
}

// Any broker takes a deletion, so only the default of all brokers can be set.
inline bool MayDeleteTopics(const MetadataImage& image) {
  const auto configs = image.broker_configs().find(NodeId{});
  return configs == image.broker_configs().end() || !configs->second.contains(kDeleteTopicEnable) ||
         SameConfigValue(*FindBrokerConfig(kDeleteTopicEnable), configs->second.at(kDeleteTopicEnable), "true");
}

}  // namespace chronik::metadata
