// SPDX-License-Identifier: Apache-2.0
#include "features/streams/pure/group_config.h"

#include <algorithm>
#include <ranges>

#include "kernel/base/joined.h"
#include "kernel/metadata/config_value.h"

namespace chronik::streams {
namespace {

using metadata::ConfigType;
using metadata::ConfigUse;
using std::chrono::milliseconds;

constexpr const char* kAcceptableRecoveryLag = "streams.acceptable.recovery.lag";
constexpr const char* kAssignmentInterval = "streams.assignment.interval.ms";
constexpr const char* kHeartbeatInterval = "streams.heartbeat.interval.ms";
constexpr const char* kInitialRebalanceDelay = "streams.initial.rebalance.delay.ms";
constexpr const char* kRackTags = "streams.rack.aware.assignment.tags";
constexpr const char* kSessionTimeout = "streams.session.timeout.ms";
constexpr const char* kStandbyReplicas = "streams.num.standby.replicas";
constexpr const char* kTaskOffsetInterval = "streams.task.offset.interval.ms";

constexpr double kLongestMs = 1'800'000;
constexpr double kLongestHeartbeatMs = 30'000;  // below the session timeout with which a new coordinator starts

Status CheckConfig(std::string_view name, std::string_view value) {
  if (name != kRackTags) return {};
  if (std::ranges::count(value, ',') == std::ranges::count(metadata::ChangeConfigList("", value, false), ','))
    return {};
  return Error{ErrorCode::kInvalidConfig, std::string(name) + " has an empty or repeated tag: " + std::string(value)};
}

std::vector<std::string> ItemsOf(const std::string& list) {
  std::vector<std::string> items;
  const std::string trimmed = metadata::ChangeConfigList("", list, false);
  for (const auto item : std::views::split(trimmed, ',')) items.emplace_back(item.begin(), item.end());
  return items;
}

}  // namespace

GroupSettings SettingsOf(const metadata::MetadataImage& image, std::string_view group, const Options& defaults) {
  GroupSettings settings = defaults;
  const metadata::ConfigMap* const configs = image.clients().group_configs.Find(group);
  if (configs == nullptr) return settings;
  for (const auto& [name, text] : *configs) {
    const int64_t number = metadata::ParseConfigInteger(text).value_or(0);
    if (name == kAcceptableRecoveryLag) settings.acceptable_recovery_lag = number;
    if (name == kAssignmentInterval) settings.assignment_interval = milliseconds(number);
    if (name == kHeartbeatInterval) settings.heartbeat_interval = milliseconds(number);
    if (name == kInitialRebalanceDelay) settings.initial_rebalance_delay = milliseconds(number);
    if (name == kRackTags) settings.rack_tags = ItemsOf(text);
    if (name == kSessionTimeout) settings.session_timeout = milliseconds(number);
    if (name == kStandbyReplicas) settings.standby_replicas = static_cast<int32_t>(number);
    if (name == kTaskOffsetInterval) settings.task_offset_interval = milliseconds(number);
  }
  return settings;
}

GroupConfigKeys::GroupConfigKeys(const Options& settings) {
  using enum ConfigType;
  using enum ConfigUse;
  const std::string& tags = defaults_.emplace_back(Joined(settings.rack_tags, ","));
  const auto number = [this](int64_t value) -> std::string_view {
    return defaults_.emplace_back(std::to_string(value));
  };
  const auto ms = [&number](Duration time) { return number(time / milliseconds(1)); };
  keys_ = {
      {kAcceptableRecoveryLag, kLong, number(settings.acceptable_recovery_lag), "group.streams.acceptable.recovery.lag",
       kHonoured, "The lag of a task's state, in records, up to which members call it caught up.", "", 0},
      {kAssignmentInterval, kInt, ms(settings.assignment_interval), "group.streams.assignment.interval.ms", kHonoured,
       "Least time between two assignments of the group's tasks, in ms.", "", 0, kLongestMs},
      {"streams.assignor.name", kString, kAssignorName, "", kHonoured, "The assignor of tasks.", kAssignorName},
      {"streams.assignor.offload.enable", kBoolean, "true", "", kNoEffect,
       "The assignor always runs on the coordinator's thread."},
      {kHeartbeatInterval, kInt, ms(settings.heartbeat_interval), "group.streams.heartbeat.interval.ms", kHonoured,
       "Heartbeat interval of the group's stream threads, in ms.", "", 10, kLongestHeartbeatMs},
      {kInitialRebalanceDelay, kInt, ms(settings.initial_rebalance_delay), "group.streams.initial.rebalance.delay.ms",
       kHonoured, "How long an empty group waits for more members before its first assignment, in ms.", "", 0,
       kLongestMs},
      {kStandbyReplicas, kInt, number(settings.standby_replicas), "group.streams.num.standby.replicas", kHonoured,
       "How many other instances keep a copy of each task's state.", "", 0, 100},
      {"streams.num.warmup.replicas", kInt, "2", "", kNoEffect, "As in Kafka 4.4, the assignor makes no warm-up tasks.",
       "", 0},
      {kRackTags, kList, tags, "group.streams.rack.aware.assignment.tags", kHonoured,
       "The client tags in which the instances with copies of a task should differ."},
      {kSessionTimeout, kInt, ms(settings.session_timeout), "group.streams.session.timeout.ms", kHonoured,
       "Session timeout of the group's stream threads, in ms.", "", 100, kLongestMs},
      {kTaskOffsetInterval, kInt, ms(settings.task_offset_interval), "group.streams.task.offset.interval.ms", kHonoured,
       "How often members report the offsets of their state, in ms.", "", 1}};
}

metadata::GroupConfigs GroupConfigKeys::Row() const {
  return {keys_, kHeartbeatInterval, kSessionTimeout, &CheckConfig};
}

}  // namespace chronik::streams
