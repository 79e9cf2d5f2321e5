// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/default_policy.h"

#include "kernel/metadata/config_value.h"
#include "kernel/metadata/deletion_guard.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::metadata {
namespace {

const std::string* ValueAt(const ConfigMap& configs, const char* name) {
  const auto found = configs.find(name);
  return found != configs.end() ? &found->second : nullptr;
}

// Compaction would leave only one dead letter of each key.
bool TakesDefaultPolicy(std::string_view topic, const ConfigMap& configs) {
  const std::string* const letters = ValueAt(configs, kDeadLetterOptIn);
  return !IsInternalTopic(topic) &&
         (letters == nullptr || !SameConfigValue(*FindTopicConfig(kDeadLetterOptIn), *letters, "true"));
}

bool IsDelete(const std::string& policy) { return SameConfigValue(*FindTopicConfig(kCleanupPolicy), policy, "delete"); }

}  // namespace

const std::string* CleanupPolicyOf(const ConfigMap& configs) {
  const std::string* const own = ValueAt(configs, kCleanupPolicy);
  return own != nullptr ? own : ValueAt(configs, kDefaultPolicyConfig);
}

Status AddDefaultPolicy(std::string_view topic, const ConfigMap& static_configs, ClusterVersion version,
                        ConfigMap& configs) {
  const std::string* const policy = ValueAt(static_configs, kBrokerCleanupPolicy);
  if (policy == nullptr || IsDelete(*policy) || !TakesDefaultPolicy(topic, configs)) return {};
  const Status known = RequireVersion(version, kDefaultPolicyVersion, "topic_defaults.cleanup_policy");
  if (known.ok()) configs[kDefaultPolicyConfig] = *policy;
  if (known.ok() || configs.contains(kCleanupPolicy)) return {};
  return Error{ErrorCode::kInvalidConfig, known.error().message};
}

void FollowDefaultPolicy(const Topic& topic, const ConfigMap& static_configs, SetTopicConfigs& change) {
  const std::string* const wanted = ValueAt(static_configs, kBrokerCleanupPolicy);
  if (!TakesDefaultPolicy(topic.name, topic.configs) || !CheckUnprotected(topic).ok() ||
      SettingsOf(topic.configs).tiered)
    return;
  const std::string* const stored = ValueAt(topic.configs, kDefaultPolicyConfig);
  if (wanted == nullptr || IsDelete(*wanted)) {
    if (stored != nullptr) change.remove.emplace_back(kDefaultPolicyConfig);
  } else if (stored == nullptr || *stored != *wanted) {
    change.set[kDefaultPolicyConfig] = *wanted;
  }
}

}  // namespace chronik::metadata
