// SPDX-License-Identifier: Apache-2.0
#include "kernel/link/topic_configs.h"

#include <algorithm>
#include <string_view>

#include "kernel/metadata/config_value.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::link {
namespace {

// These are set even to the source's default: another default here would delete or refuse records after the promotion.
constexpr auto kAlwaysCopied = std::to_array<std::string_view>(
    {"cleanup.policy", "delete.retention.ms", "max.message.bytes", "retention.bytes", "retention.ms"});

// Prefixes of the configs that describe a cluster rather than a topic's data. Operators set them here.
constexpr auto kNeverCopied =
    std::to_array<std::string_view>({"deletion.", "follower.", "home.", "leader.", "local.", "max.decompressed.",
                                     "min.insync.", "remote.", "storage."});

constexpr int64_t kShortTombstoneLifeMs = 3'600'000;

}  // namespace

metadata::SetTopicConfigs FollowConfigs(const std::string& name, const Catalog::Topic& source,
                                        const metadata::ConfigMap& local, std::vector<std::string>& notes) {
  metadata::SetTopicConfigs change;
  for (const auto& [key, config] : source.configs) {
    const bool own = std::ranges::any_of(kNeverCopied, [&key](auto prefix) { return key.starts_with(prefix); });
    const metadata::ConfigKey* const known = metadata::FindTopicConfig(key);
    if (own || !metadata::CheckTopicConfig(key, config.value).ok()) {
      if (!config.is_default &&
          (known == nullptr || !metadata::SameConfigValue(*known, config.value, known->default_value)))
        notes.push_back("topic '" + name + "': " + key + "=" + config.value + " is not copied");
    } else if (config.is_default && std::ranges::count(kAlwaysCopied, key) == 0) {
      if (local.contains(key)) change.remove.push_back(key);
    } else if (!local.contains(key) || local.at(key) != config.value) {
      change.set[key] = config.value;
    }
  }
  const metadata::TopicSettings settings = metadata::SettingsOf(metadata::ChangedConfigs(local, change));
  if (settings.compact && settings.delete_retention_ms < kShortTombstoneLifeMs)
    notes.push_back("topic '" + name + "': the copy must not fall behind by more than delete.retention.ms=" +
                    std::to_string(settings.delete_retention_ms));
  return change;
}

}  // namespace chronik::link
