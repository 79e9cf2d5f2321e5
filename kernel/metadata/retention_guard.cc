// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/retention_guard.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <format>
#include <string>

#include "kernel/metadata/config_value.h"
#include "kernel/metadata/default_policy.h"
#include "kernel/metadata/deletion_guard.h"
#include "kernel/metadata/link.h"

namespace chronik::metadata {
namespace {

// Links take configs that begin with "deletion." for this cluster's own, and leave them alone.
constexpr std::string_view kKeptLimitPrefix = "deletion.kept.";
constexpr const char* kPauseEndConfig = "deletion.paused.until";  // in ms since the epoch; 0 during the restore
// A pause lasts for retention.ms within these bounds. New records pile up behind the old ones meanwhile.
constexpr std::chrono::milliseconds kShortestPause = std::chrono::hours(1);
constexpr std::chrono::milliseconds kLongestPause = std::chrono::hours(24);

// A config whose greater values keep records for longer. A negative one is no limit.
struct KeepingLimit {
  const char* name;
  int64_t TopicSettings::* member;

  std::string kept_name() const { return std::string(kKeptLimitPrefix) + name; }
};
constexpr KeepingLimit kAgeLimit{"retention.ms", &TopicSettings::retention_ms};
constexpr std::array kKeepingLimits = {kAgeLimit, KeepingLimit{"retention.bytes", &TopicSettings::retention_bytes},
                                       KeepingLimit{"min.compaction.lag.ms", &TopicSettings::min_compaction_lag_ms},
                                       KeepingLimit{"delete.retention.ms", &TopicSettings::delete_retention_ms}};

bool KeepsLess(int64_t limit, int64_t than) { return limit >= 0 && (than < 0 || limit < than); }

std::optional<int64_t> IntegerAt(const ConfigMap& configs, const std::string& name) {
  const auto found = configs.find(name);
  return found != configs.end() ? ParseConfigInteger(found->second) : std::nullopt;
}

bool HasProtection(const ConfigMap& configs) {
  const auto value = configs.find(kDeletionProtection);
  return value != configs.end() && SameConfigValue(*FindTopicConfig(kDeletionProtection), value->second, "true");
}

// Whatever the cleanup policy, the protection and a pause say.
int64_t ConfiguredLimit(const KeepingLimit& limit, const ConfigMap& configs, const TopicSettings& defaults) {
  return IntegerAt(configs, limit.name).value_or(defaults.*limit.member);
}

int64_t GuardedLimit(const KeepingLimit& limit, const ConfigMap& configs, const TopicSettings& defaults) {
  const int64_t configured = ConfiguredLimit(limit, configs, defaults);
  return ProtectedLimit(configs, limit.name, configured).value_or(configured);
}

// With neither a link nor a pause, which only put the deletions off.
TopicSettings LastingSettings(ConfigMap configs, const TopicSettings& defaults) {
  std::erase_if(configs, [](const auto& one) { return IsLinkConfig(one.first) || one.first == kPauseEndConfig; });
  return SettingsOf(configs, defaults);
}

bool HasRetention(const TopicSettings& settings) { return settings.retention_ms >= 0 || settings.retention_bytes >= 0; }

// Empty if the change lets no record go sooner.
std::string WhatDeletesSooner(const ConfigMap& before, const ConfigMap& after, const TopicSettings& defaults) {
  const TopicSettings from = LastingSettings(before, defaults);
  const TopicSettings to = LastingSettings(after, defaults);
  for (const KeepingLimit& limit : kKeepingLimits) {
    const int64_t kept = GuardedLimit(limit, before, defaults);
    const int64_t wanted = ConfiguredLimit(limit, after, defaults);
    if (IntegerAt(before, limit.name) != IntegerAt(after, limit.name) && KeepsLess(wanted, kept))
      return std::format("lowering {} from {} to {}", limit.name, kept, wanted);
  }
  if (to.compact && !from.compact) return "adding compact to cleanup.policy";
  if (HasRetention(to) && !HasRetention(from)) return "adding delete to cleanup.policy";
  if (HasRetention(to) && to.retention_exact && !from.retention_exact) return "retention.exact=true";
  if (to.deletes_tier && !from.deletes_tier) return "remote.log.delete.on.disable=true without tiering";
  return "";
}

}  // namespace

void GuardLimits(const ConfigMap& configs, TopicSettings& settings) {
  if (configs.contains(kDeletionProtection)) {
    for (const KeepingLimit& limit : kKeepingLimits) {
      int64_t& value = settings.*limit.member;
      value = ProtectedLimit(configs, limit.name, value).value_or(value);
    }
  }
  if (IsPaused(configs)) settings.retention_ms = -1;
}

std::optional<int64_t> ProtectedLimit(const ConfigMap& configs, std::string_view name, int64_t configured) {
  if (!HasProtection(configs)) return std::nullopt;
  const std::optional<int64_t> kept = IntegerAt(configs, std::string(kKeptLimitPrefix).append(name));
  return kept && KeepsLess(configured, *kept) ? kept : std::nullopt;
}

Status CheckKeepsRecords(const Topic& topic, const SetTopicConfigs& change, const TopicSettings& defaults) {
  if (!HasProtection(topic.configs)) return {};
  // To lift the protection is allowed, although the limits that it has stored end with it.
  ConfigMap after = ChangedConfigs(topic.configs, change);
  after[kDeletionProtection] = topic.configs.at(kDeletionProtection);
  const std::string cause = WhatDeletesSooner(topic.configs, after, defaults);
  if (cause.empty()) return {};
  return Error{
      ErrorCode::kPolicyViolation,
      std::format(
          "topic '{}' has deletion.protection=true, and {} would delete its records sooner; lift the protection first",
          topic.name, cause)};
}

void AddGuardChanges(const Topic& topic, const TopicSettings& defaults, SetTopicConfigs& change) {
  const ConfigMap& before = topic.configs;
  // A client may ask to delete any name.
  std::erase_if(change.remove, [](const std::string& name) {
    return name.starts_with(kKeptLimitPrefix) || name == kPauseEndConfig || name == kDefaultPolicyConfig;
  });
  const ConfigMap after = ChangedConfigs(before, change);
  for (const KeepingLimit& limit : kKeepingLimits) {
    const std::string name = limit.kept_name();
    const std::optional<int64_t> kept = IntegerAt(before, name);
    const int64_t wanted = ConfiguredLimit(limit, after, defaults);
    if (!HasProtection(after)) {
      if (kept) change.remove.push_back(name);
    } else if (!kept || !HasProtection(before) || KeepsLess(*kept, wanted)) {
      change.set[name] = std::to_string(wanted);
    }
  }
  const bool shortens =
      KeepsLess(ConfiguredLimit(kAgeLimit, after, defaults), ConfiguredLimit(kAgeLimit, before, defaults));
  if (shortens && IsPaused(before)) change.remove.emplace_back(kPauseEndConfig);
}

void PauseRetention(ConfigMap& configs) { configs[kPauseEndConfig] = "0"; }

bool IsPaused(const ConfigMap& configs) { return configs.contains(kPauseEndConfig); }

std::optional<WallTime> PauseEndOf(const ConfigMap& configs) {
  const int64_t end = IntegerAt(configs, kPauseEndConfig).value_or(0);
  return end > 0 ? std::optional(WallTime(std::chrono::milliseconds(end))) : std::nullopt;
}

void AdvancePause(const Topic& topic, const TopicSettings& defaults, WallTime now, SetTopicConfigs& change) {
  if (!IsPaused(topic.configs) || TopicLinkOf(topic.configs).restores()) return;
  const std::optional<WallTime> end = PauseEndOf(topic.configs);
  const std::chrono::milliseconds retention(LastingSettings(topic.configs, defaults).retention_ms);
  if (end ? *end <= now : retention.count() < 0) {
    change.remove.emplace_back(kPauseEndConfig);
  } else if (!end) {
    const WallTime until = now + std::clamp(retention, kShortestPause, kLongestPause);
    change.set[kPauseEndConfig] = std::to_string(until.time_since_epoch().count());
  }
}

bool IsGuarded(const Topic& topic) {
  return HasProtection(topic.configs) || topic.configs.contains(kAgeLimit.kept_name()) || IsPaused(topic.configs);
}

}  // namespace chronik::metadata
