// SPDX-License-Identifier: Apache-2.0
#include "features/links/pure/topic_configs.h"

#include <algorithm>
#include <format>
#include <string_view>

#include "kernel/metadata/config_value.h"
#include "kernel/metadata/link_claims.h"
#include "kernel/metadata/retention_guard.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::link {
namespace {

// These are set even to the source's default: another default here would delete or refuse records after the promotion.
constexpr auto kAlwaysCopied = std::to_array<std::string_view>(
    {"cleanup.policy", "delete.retention.ms", "max.message.bytes", "retention.bytes", "retention.ms"});

constexpr int64_t kShortTombstoneLifeMs = 3'600'000;

// Kafka before 3.6 has one limit for both directions.
std::map<std::string, Catalog::Config> InTodaysTerms(std::map<std::string, Catalog::Config> configs) {
  const auto both = configs.extract("message.timestamp.difference.max.ms");
  if (!both) return configs;
  for (const char* const name : {"message.timestamp.before.max.ms", "message.timestamp.after.max.ms"}) {
    if (!configs.contains(name) || configs.at(name).is_default) configs[name] = both.mapped();
  }
  return configs;
}

}  // namespace

metadata::SetTopicConfigs FollowConfigs(const std::string& name, const Catalog::Topic& source,
                                        const metadata::ConfigMap& local, const metadata::TopicSettings& defaults,
                                        std::vector<std::string>& notes) {
  metadata::SetTopicConfigs change;
  for (const auto& [key, config] : InTodaysTerms(source.configs)) {
    const metadata::ConfigKey* const known = metadata::FindTopicConfig(key);
    if (metadata::IsClusterConfig(key) || !metadata::CheckTopicConfig(key, config.value).ok()) {
      if (!config.is_default &&
          (known == nullptr || !metadata::SameConfigValue(*known, config.value, known->default_value)))
        notes.push_back(std::format("topic '{}': {}={} is not copied", name, key, config.value));
    } else if (config.is_default && std::ranges::count(kAlwaysCopied, key) == 0 &&
               metadata::SettingsOf({{key, config.value}}, defaults) == defaults) {
      if (local.contains(key)) change.remove.push_back(key);
    } else if (!local.contains(key) || local.at(key) != config.value) {
      change.set[key] = config.value;
    }
  }
  // The protection outranks the source's limits by itself, but not its policy.
  if (const auto policy = change.set.find("cleanup.policy"); policy != change.set.end()) {
    const Status kept = metadata::CheckKeepsRecords({{}, name, {}, local, {}}, {{}, {*policy}, {}}, defaults);
    if (!kept.ok()) {
      notes.push_back(kept.error().message);
      change.set.erase(policy);
    }
  }
  const metadata::TopicSettings settings = metadata::SettingsOf(metadata::ChangedConfigs(local, change));
  if (settings.compact && settings.delete_retention_ms < kShortTombstoneLifeMs)
    notes.push_back(std::format("topic '{}': the copy must not fall behind by more than delete.retention.ms={}", name,
                                settings.delete_retention_ms));
  return change;
}

}  // namespace chronik::link
