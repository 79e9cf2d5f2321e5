// SPDX-License-Identifier: Apache-2.0
#include "features/queues/pure/share_config.h"

#include <algorithm>
#include <array>
#include <format>
#include <utility>

#include "kernel/metadata/config_value.h"
#include "kernel/metadata/dynamic_config.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::metadata {
namespace {

constexpr ConfigKey ShareOption(const char* name, ConfigType type, const char* standard, const char* doc,
                                const char* values = "") {
  return {name, type, standard, "", ConfigUse::kHonoured, doc, values};
}

constexpr ConfigKey ChronikOnly(ConfigKey key) {
  key.chronik_only = true;
  return key;
}

constexpr ConfigKey kCopyKey = ShareOption("errors.deadletterqueue.copy.record.enable", ConfigType::kBoolean, "false",
                                           "Whether a dead letter has the key and value of its record.");
constexpr ConfigKey kDeadLetterKey = ShareOption("errors.deadletterqueue.topic.name", ConfigType::kString, "",
                                                 "The topic that gets a dead letter for each record that is given up.");
constexpr ConfigKey kWaitKey = ShareOption(
    "errors.deadletterqueue.wait", ConfigType::kString, "auto",
    "Whether a partition stops rather than give up records while its dead-letter topic is missing or not enabled. With "
    "auto it does, unless the topic's name has the prefix that Kafka requires.",
    "auto|true|false");
// An application that has such a topic may come from Kafka, and rely on its queue going on.
constexpr std::string_view kKafkaLetterPrefix = "dlq.";
constexpr ConfigKey kResetKey = ShareOption("share.auto.offset.reset", ConfigType::kString, "latest",
                                            "Where the group begins: latest, earliest or by_duration:PnDTnHnMnS.");
constexpr ConfigKey kIsolationKey =
    ShareOption("share.isolation.level", ConfigType::kString, "read_uncommitted",
                "Whether records of open and aborted transactions are delivered.", "read_committed|read_uncommitted");
constexpr ConfigKey kRenewKey =
    ShareOption("share.renew.acknowledge.enable", ConfigType::kBoolean, "true", "Whether consumers may renew locks.");
// Each change of leader starts a pause again, so a longer one might never end.
constexpr double kBackoffMsMax = 900000;
constexpr ConfigKey kBackoffKey =
    ShareNumber("share.retry.backoff.ms", "0", 0, kBackoffMsMax,
                "Pause before a record's second delivery, in ms. It doubles for each later one.");
constexpr ConfigKey kBackoffMaxKey = ShareNumber("share.retry.backoff.max.ms", "900000", 1, kBackoffMsMax,
                                                 "Longest pause between two deliveries, in ms.");
constexpr ConfigKey kDelayKey = ShareNumber("share.delivery.delay.ms", "0", 0, INT32_MAX,
                                            "Age that a record must reach before it is delivered, in ms.");
constexpr ConfigKey kOrderingKey =
    ShareOption("share.ordering", ConfigType::kString, "none",
                "With key, a record is delivered only when the earlier ones of its key are done.", "none|key");
constexpr ConfigKey kOffloadKey{"share.assignor.offload.enable",
                                ConfigType::kBoolean,
                                "true",
                                "",
                                ConfigUse::kNoEffect,
                                "The assignor always runs on the coordinator's thread."};
constexpr std::array kShareKeys = {kCopyKey,
                                   kDeadLetterKey,
                                   kResetKey,
                                   kShareDeliveriesKey,
                                   kShareIntervalKey,
                                   kIsolationKey,
                                   kShareLocksKey,
                                   kShareLockKey,
                                   kRenewKey,
                                   kShareTimeoutKey,
                                   ChronikOnly(kBackoffKey),
                                   ChronikOnly(kBackoffMaxKey),
                                   ChronikOnly(kDelayKey),
                                   kShareAssignmentKey,
                                   kOffloadKey,
                                   ChronikOnly(kWaitKey),
                                   ChronikOnly(kOrderingKey)};

// "earliest", or "by_duration:" and an ISO 8601 duration as Java reads it.
std::optional<std::chrono::milliseconds> ParseStartAge(std::string_view text) {
  constexpr std::string_view kPrefix = "by_duration:P";
  if (text == "earliest") return std::chrono::milliseconds::max();
  if (!text.starts_with(kPrefix) || text == kPrefix || text.ends_with('T')) return std::nullopt;
  text.remove_prefix(kPrefix.size());
  const auto take = [&text](char unit) {
    const size_t end = text.find_first_not_of(unit == 'S' ? "0123456789." : "0123456789");
    const auto number = end < 16 && text[end] == unit ? ParseConfigDouble(text.substr(0, end)) : std::nullopt;
    if (number) text.remove_prefix(end + 1);
    return number.value_or(0);
  };
  double seconds = take('D') * 86400;
  if (text.starts_with('T')) {
    text.remove_prefix(1);
    for (const auto& [unit, factor] : {std::pair('H', 3600), {'M', 60}, {'S', 1}}) seconds += take(unit) * factor;
  }
  if (!text.empty()) return std::nullopt;
  return std::chrono::milliseconds(static_cast<int64_t>(std::min(seconds * 1000, 1e18)));
}

ShareSettings ParseShareSettings(const ConfigMap& configs, const ConfigMap& static_configs) {
  const auto text = [&](const ConfigKey& key) {
    const auto found = std::ranges::find(configs, key.name, &ConfigMap::value_type::first);
    return found != configs.end() ? std::string_view(found->second) : StaticDefault(static_configs, key);
  };
  const auto number = [&](const ConfigKey& key) {
    return ParseConfigInteger(text(key)).value_or(static_cast<int64_t>(key.max));
  };
  const std::string_view waits = TrimConfigValue(text(kWaitKey));
  return {.heartbeat_interval = std::chrono::milliseconds(number(kShareIntervalKey)),
          .session_timeout = std::chrono::milliseconds(number(kShareTimeoutKey)),
          .assignment_interval = std::chrono::milliseconds(number(kShareAssignmentKey)),
          .lock_duration = std::chrono::milliseconds(number(kShareLockKey)),
          .backoff = std::chrono::milliseconds(number(kBackoffKey)),
          .backoff_max = std::chrono::milliseconds(number(kBackoffMaxKey)),
          .delay = std::chrono::milliseconds(number(kDelayKey)),
          .deliveries_max = number(kShareDeliveriesKey),
          .locks_max = number(kShareLocksKey),
          .start_age = ParseStartAge(text(kResetKey)),
          .read_committed = text(kIsolationKey) == "read_committed",
          .renewable = SameConfigValue(kRenewKey, text(kRenewKey), "true"),
          .in_key_order = TrimConfigValue(text(kOrderingKey)) == "key",
          .dead_letter_topic = std::string(text(kDeadLetterKey)),
          .copies_dead_records = SameConfigValue(kCopyKey, text(kCopyKey), "true"),
          .waits_for_dead_letter_topic =
              waits == "auto" ? !text(kDeadLetterKey).starts_with(kKafkaLetterPrefix) : waits == "true"};
}

}  // namespace

std::span<const ConfigKey> ShareConfigKeys() { return kShareKeys; }

bool IsShareConfig(std::string_view name) { return std::ranges::count(kShareKeys, name, &ConfigKey::name) != 0; }

Status CheckShareConfig(std::string_view name, std::string_view value) {
  const auto refuse = [&](const char* why) {
    return Error{ErrorCode::kInvalidConfig, std::format("{} cannot be '{}': {}", name, value, why)};
  };
  if (name == kResetKey.name && value != "latest" && !ParseStartAge(value))
    return refuse("it is latest, earliest, or an age such as by_duration:P1DT12H");
  if (name == kDeadLetterKey.name && (value.starts_with("__") || value.size() > kMaxTopicNameBytes))
    return refuse("that is not the name of an ordinary topic");
  return {};
}

ShareSettings ShareSettingsOf(const MetadataImage& image, const ConfigMap& static_configs, std::string_view group) {
  const ConfigMap* const configs = image.clients().group_configs.Find(group);
  return configs != nullptr ? ParseShareSettings(*configs, static_configs) : ParseShareSettings({}, static_configs);
}

bool TakesDeadLetters(const Topic& topic) {
  const auto found = topic.configs.find(kDeadLetterOptIn);
  return found != topic.configs.end() && SameConfigValue(*FindTopicConfig(kDeadLetterOptIn), found->second, "true");
}

}  // namespace chronik::metadata
