// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/topic_config.h"

#include <algorithm>

#include "kernel/metadata/config_value.h"
#include "kernel/metadata/default_policy.h"
#include "kernel/metadata/deletion_attempt.h"
#include "kernel/metadata/deletion_guard.h"
#include "kernel/metadata/link.h"
#include "kernel/metadata/link_cut.h"
#include "kernel/metadata/replication_throttle.h"
#include "kernel/metadata/retention_guard.h"

namespace chronik::metadata {
namespace {

const ConfigKey* FindIn(std::span<const ConfigKey> keys, std::string_view name) {
  const auto it = std::lower_bound(keys.begin(), keys.end(), name,
                                   [](const ConfigKey& key, std::string_view n) { return key.name < n; });
  return it != keys.end() && it->name == name ? &*it : nullptr;
}

// The value of an honoured config, if it is set and valid.
const std::string* ValidValue(const ConfigMap& configs, const char* name) {
  const auto it = configs.find(name);
  if (it == configs.end()) return nullptr;
  const ConfigKey* key = FindTopicConfig(name);
  CHRONIK_CHECK(key != nullptr && key->use == ConfigUse::kHonoured) << name;
  return CheckConfigValue(*key, it->second).ok() ? &it->second : nullptr;
}

template <class T>
void ReadInteger(const ConfigMap& configs, const char* name, T* out) {
  if (const std::string* value = ValidValue(configs, name)) *out = static_cast<T>(*ParseConfigInteger(*value));
}

void ReadBoolean(const ConfigMap& configs, const char* name, bool* out) {
  if (const std::string* value = ValidValue(configs, name))
    *out = SameConfigValue(*FindTopicConfig(name), *value, "true");
}

CompressionType CompressionOf(std::string_view name) {
  if (name == "uncompressed") return CompressionType::kUncompressed;
  if (name == "gzip") return CompressionType::kGzip;
  if (name == "snappy") return CompressionType::kSnappy;
  if (name == "lz4") return CompressionType::kLz4;
  if (name == "zstd") return CompressionType::kZstd;
  return CompressionType::kProducer;
}

Status CheckThrottledReplicas(std::string_view name, std::string_view value) {
  if (ParseThrottledReplicas(value)) return {};
  return Error{ErrorCode::kInvalidConfig, "invalid value '" + std::string(value) + "' for " + std::string(name) +
                                              ": must be '*', or a list of partition:broker"};
}

// As in Kafka, -1 is no limit, and -2 is the value of the total.
Status CheckLocalRetention(const ConfigMap& configs, const std::string& unit, int64_t local, int64_t total) {
  const bool exceeds = local == -1 || local > total;
  if (!exceeds || total < 0 || !configs.contains("retention." + unit)) return {};
  return Error{ErrorCode::kInvalidConfig, "local.retention." + unit + " is " + std::to_string(local) +
                                              ", which keeps more than retention." + unit + ", " +
                                              std::to_string(total)};
}

// As in Kafka, an upload may not be put off beyond the local retention.
Status CheckCopyLag(const ConfigMap& configs, const std::string& unit, int64_t local, int64_t total) {
  const auto lag = configs.find("remote.copy.lag." + unit);
  const int64_t on_disk = local == -2 ? total : local;
  if (lag == configs.end() || on_disk < 0 || ParseConfigInteger(lag->second) <= on_disk) return {};
  if (local == -2 && !configs.contains("retention." + unit)) return {};  // the broker's default is not known here
  return Error{ErrorCode::kInvalidConfig,
               lag->first + " is " + lag->second + ", which exceeds the local retention, " + std::to_string(on_disk)};
}

// No record leaves the disks for a read-only tier, so a shorter local retention would be an empty promise.
Status CheckReadOnlyTier(const std::string& unit, int64_t local, int64_t total) {
  if (local == -2 || local == total) return {};
  return Error{ErrorCode::kInvalidConfig, "with remote.log.copy.disable=true, local.retention." + unit +
                                              " must be -2 or equal retention." + unit + ", but it is " +
                                              std::to_string(local)};
}

}  // namespace

const ConfigKey* FindTopicConfig(std::string_view name) { return FindIn(TopicConfigKeys(), name); }
const ConfigKey* FindBrokerConfig(std::string_view name) { return FindIn(BrokerConfigKeys(), name); }

Status CheckTopicConfig(std::string_view name, std::string_view value) {
  const ConfigKey* key = FindTopicConfig(name);
  if (key == nullptr) {
    return Error{ErrorCode::kInvalidConfig, "unknown topic config '" + std::string(name) + "'"};
  }
  CHRONIK_RETURN_IF_ERROR(CheckConfigValue(*key, value));
  if (name == "compression.gzip.level" && ParseConfigInteger(value) == 0)
    return Error{ErrorCode::kInvalidConfig, "invalid value '0' for compression.gzip.level: must be 1 to 9, or -1"};
  if (name == kLeaderThrottledReplicas || name == kFollowerThrottledReplicas)
    return CheckThrottledReplicas(name, value);
  if (key->use != ConfigUse::kRefused || SameConfigValue(*key, value, key->default_value)) return {};
  return Error{ErrorCode::kInvalidConfig,
               std::string(name) + " has no effect in this release yet, so it can only be '" +
                   std::string(key->default_value) + "', its default, not '" + std::string(value) + "'"};
}

Status CheckTopicConfigs(const ConfigMap& configs) {
  for (const auto& [name, value] : configs) CHRONIK_RETURN_IF_ERROR(CheckTopicConfig(name, value));
  return CheckCompactionLags(configs);
}

Status CheckCompactionLags(const ConfigMap& configs) {
  const TopicSettings settings = SettingsOf(configs);
  if (settings.min_compaction_lag_ms <= settings.max_compaction_lag_ms) return {};
  return Error{ErrorCode::kInvalidConfig, "min.compaction.lag.ms, " + std::to_string(settings.min_compaction_lag_ms) +
                                              ", exceeds max.compaction.lag.ms, " +
                                              std::to_string(settings.max_compaction_lag_ms)};
}

Status CheckTiering(const ConfigMap& configs, bool has_sink) {
  const TopicSettings settings = SettingsOf(configs);
  if (!settings.tiered) return {};
  if (!has_sink) {
    return Error{ErrorCode::kInvalidConfig,
                 "remote.storage.enable=true needs an archive, and this broker has no plugins.snapshot_sink.plugin"};
  }
  if (settings.compact)
    return Error{ErrorCode::kInvalidConfig, "remote.storage.enable=true does not go with cleanup.policy=compact"};
  const auto check = [&](const std::string& unit, int64_t local, int64_t total) -> Status {
    CHRONIK_RETURN_IF_ERROR(CheckLocalRetention(configs, unit, local, total));
    CHRONIK_RETURN_IF_ERROR(CheckCopyLag(configs, unit, local, total));
    return settings.tier_read_only ? CheckReadOnlyTier(unit, local, total) : Status();
  };
  CHRONIK_RETURN_IF_ERROR(check("ms", settings.local_retention_ms, settings.retention_ms));
  return check("bytes", settings.local_retention_bytes, settings.retention_bytes);
}

ConfigMap ChangedConfigs(const ConfigMap& before, const SetTopicConfigs& change) {
  ConfigMap after = change.replace ? ConfigMap{} : before;
  for (const std::string& name : change.remove) after.erase(name);
  for (const auto& [name, value] : change.set) after[name] = value;
  for (const ListConfigChange& list : change.lists) {
    std::string& value = after.try_emplace(list.name, list.unset).first->second;
    value = ChangeConfigList(value, list.items, list.remove);
  }
  KeepTopicLink(before, after);
  KeepAbandonedDeletion(before, after);
  return after;
}

TopicSettings SettingsOf(const ConfigMap& configs, const TopicSettings& defaults) {
  TopicSettings settings = defaults;
  ReadInteger(configs, "max.message.bytes", &settings.max_message_bytes);
  ReadInteger(configs, "max.decompressed.message.bytes", &settings.max_decompressed_bytes);
  ReadInteger(configs, "min.insync.replicas", &settings.min_insync_replicas);
  ReadInteger(configs, "message.timestamp.before.max.ms", &settings.timestamp_before_max_ms);
  ReadInteger(configs, "message.timestamp.after.max.ms", &settings.timestamp_after_max_ms);
  ReadInteger(configs, "retention.ms", &settings.retention_ms);
  ReadInteger(configs, "retention.bytes", &settings.retention_bytes);
  ReadInteger(configs, "min.compaction.lag.ms", &settings.min_compaction_lag_ms);
  ReadInteger(configs, "delete.retention.ms", &settings.delete_retention_ms);
  GuardLimits(configs, settings);
  const std::string* const policy = CleanupPolicyOf(configs);
  if (policy != nullptr && CheckConfigValue(*FindTopicConfig(kCleanupPolicy), *policy).ok()) {
    settings.compact = policy->find("compact") != std::string::npos;
    if (policy->find("delete") == std::string::npos) settings.retention_ms = settings.retention_bytes = -1;
  }
  ReadBoolean(configs, "retention.exact", &settings.retention_exact);
  ReadBoolean(configs, "remote.storage.enable", &settings.tiered);
  ReadBoolean(configs, "remote.log.copy.disable", &settings.tier_read_only);
  ReadBoolean(configs, "remote.log.delete.on.disable", &settings.deletes_tier);
  settings.deletes_tier &= !settings.tiered;
  ReadInteger(configs, "local.retention.ms", &settings.local_retention_ms);
  ReadInteger(configs, "local.retention.bytes", &settings.local_retention_bytes);
  ReadInteger(configs, "max.compaction.lag.ms", &settings.max_compaction_lag_ms);
  ReadInteger(configs, "segment.bytes", &settings.segment_bytes);
  ReadInteger(configs, "segment.index.bytes", &settings.segment_index_bytes);
  ReadInteger(configs, "segment.ms", &settings.segment_ms);
  if (const std::string* ratio = ValidValue(configs, "min.cleanable.dirty.ratio"))
    settings.min_cleanable_dirty_ratio = *ParseConfigDouble(*ratio);
  if (const std::string* type = ValidValue(configs, "message.timestamp.type")) {
    settings.log_append_time = TrimConfigValue(*type) == "LogAppendTime";
  }
  if (const std::string* durability = ValidValue(configs, "durability"))
    settings.defers_syncs = TrimConfigValue(*durability) == "replicated";
  if (const std::string* type = ValidValue(configs, "compression.type")) {
    settings.compression = CompressionOf(TrimConfigValue(*type));
  }
  ReadInteger(configs, "compression.gzip.level", &settings.gzip_level);
  ReadInteger(configs, "compression.lz4.level", &settings.lz4_level);
  ReadInteger(configs, "compression.zstd.level", &settings.zstd_level);
  if (const std::string* name = ValidValue(configs, kValidatorConfig))
    settings.validated = !TrimConfigValue(*name).empty();
  settings.link = TopicLinkOf(configs).phase;
  settings.restoring = TopicLinkOf(configs).restores();
  settings.left_behind = configs.contains(kLeftBehindConfig);
  settings.abandoned_deletion = AbandonedDeletionOf(configs);
  // The link moves the log start.
  if (IsReadOnly(settings.link) || settings.left_behind) {
    settings.retention_ms = settings.retention_bytes = -1;
    settings.deletes_tier = false;
  }
  return settings;
}

}  // namespace chronik::metadata
