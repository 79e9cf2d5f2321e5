// SPDX-License-Identifier: Apache-2.0
// Topic configuration: every name that Kafka 4.x knows, which of them this broker honours, and what they amount to.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "kernel/base/result.h"
#include "kernel/metadata/command.h"
#include "kernel/metadata/link_phase.h"

namespace chronik::metadata {

inline constexpr const char* kDeadLetterOptIn = "errors.deadletterqueue.group.enable";
inline constexpr const char* kValidatorConfig = "validator";  // also the prefix of its other configs

// The values are those of DescribeConfigs (KIP-226).
enum class ConfigType : int8_t {
  kBoolean = 1,
  kString = 2,
  kInt = 3,
  kShort = 4,
  kLong = 5,
  kDouble = 6,
  kList = 7,
  kClass = 8,
  kPassword = 9,
};

enum class ConfigUse : uint8_t {
  kRefused,  // accepted at its default only: another value would promise what is not there
  kHonoured,
  kNoEffect,  // any valid value is accepted: it tunes files that this broker does not have, and promises nothing else
};

struct ConfigKey {
  std::string_view name;
  ConfigType type = ConfigType::kString;
  std::string_view default_value;
  std::string_view broker_name;  // the broker option that is its synonym in DescribeConfigs; empty: none
  ConfigUse use = ConfigUse::kRefused;
  std::string_view doc;
  std::string_view values = {};  // for strings and lists: the allowed values, separated by '|'; empty: any
  double min = std::numeric_limits<double>::lowest();
  double max = std::numeric_limits<double>::max();
  // Apache Kafka has no such topic config. DescribeConfigs calls it read-only, although it can be changed: MirrorMaker
  // then leaves it out, and Kafka would reject the whole topic for it.
  bool chronik_only = false;
};

// Both in ascending order of names.
std::span<const ConfigKey> TopicConfigKeys();
std::span<const ConfigKey> BrokerConfigKeys();            // read-only, what DescribeConfigs shows of a broker
const ConfigKey* FindTopicConfig(std::string_view name);  // nullptr: unknown
const ConfigKey* FindBrokerConfig(std::string_view name);

// Whether a client may set this now. kInvalidConfig, with the reason: an unknown name, a malformed or disallowed value,
// or a value other than the default for a config that is refused (ConfigUse) or needs a newer cluster version.
Status CheckTopicConfig(std::string_view name, std::string_view value);
Status CheckTopicConfigs(const ConfigMap& configs);
// Whether the configs of tiered storage fit each other and the broker. kInvalidConfig, with the reason.
Status CheckTiering(const ConfigMap& configs, bool has_sink);
// kInvalidConfig if the least lag exceeds the greatest.
Status CheckCompactionLags(const ConfigMap& configs);

// What a topic's configs are after the change.
ConfigMap ChangedConfigs(const ConfigMap& before, const SetTopicConfigs& change);

// The codec that batches are stored in; kProducer: the one that they came in.
enum class CompressionType : uint8_t { kProducer, kUncompressed, kGzip, kSnappy, kLz4, kZstd };

// The honoured configs, ready to use.
struct TopicSettings {
  int32_t max_message_bytes = 1048588;
  int32_t max_decompressed_bytes = 64 << 20;  // of one record
  int32_t min_insync_replicas = 1;
  bool defers_syncs = false;     // durability=replicated
  bool log_append_time = false;  // message.timestamp.type
  int64_t timestamp_before_max_ms = std::numeric_limits<int64_t>::max();
  int64_t timestamp_after_max_ms = 3600000;
  bool compact = false;                // cleanup.policy
  int64_t retention_ms = 604800000;    // -1: for ever, as without cleanup.policy=delete
  int64_t retention_bytes = -1;        // of a partition; -1: any number, likewise
  bool retention_exact = false;        // records expire by batch, not by segment
  bool tiered = false;                 // remote.storage.enable
  bool tier_read_only = false;         // remote.log.copy.disable
  bool deletes_tier = false;           // remote.log.delete.on.disable, and the topic is not tiered
  int64_t local_retention_ms = -2;     // negative: only retention_ms applies
  int64_t local_retention_bytes = -2;  // likewise
  int64_t min_compaction_lag_ms = 0;
  int64_t max_compaction_lag_ms = std::numeric_limits<int64_t>::max();
  double min_cleanable_dirty_ratio = 0.5;
  int64_t delete_retention_ms = 86400000;
  int32_t segment_bytes = 1073741824;  // with the next one: a step of retention, and what may wait to be compacted
  int64_t segment_ms = 604800000;
  int32_t segment_index_bytes = 10485760;
  CompressionType compression = CompressionType::kProducer;
  int32_t gzip_level = -1;  // zlib's own default
  int32_t lz4_level = 9;
  int32_t zstd_level = 3;
  LinkPhase link = LinkPhase::kNone;
  bool restoring = false;           // see topic_restore.h
  bool left_behind = false;         // see link_cut.h
  bool validated = false;           // it names a validator
  uint64_t abandoned_deletion = 0;  // see deletion_attempt.h
  friend bool operator==(const TopicSettings&, const TopicSettings&) = default;
};

// Anything unknown or malformed in `configs` counts as not set (it may stem from another release). `defaults` is what
// the broker's own configuration says of topics that set nothing.
TopicSettings SettingsOf(const ConfigMap& configs, const TopicSettings& defaults = {});

}  // namespace chronik::metadata
