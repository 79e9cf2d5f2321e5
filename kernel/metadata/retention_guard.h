// SPDX-License-Identifier: Apache-2.0
// The hidden topic configs that keep retention and compaction from taking records which an operator wants to keep.
//
// A protected topic stores the longest limits that it has had since it was protected, and they outrank shorter ones.
// So neither a broker's default, nor its configuration file, nor a link's source can make its records due.
//
// A restored topic has records that went on aging in the archive. Its retention by age pauses for a while, so that the
// operator can read them or raise the limit.
#pragma once

#include <optional>
#include <string_view>

#include "kernel/base/clock.h"
#include "kernel/metadata/image.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::metadata {

// For SettingsOf: replaces the limits in `settings` that the protection or a pause overrides.
void GuardLimits(const ConfigMap& configs, TopicSettings& settings);
// The value that the protection keeps in effect for a config whose value would be `configured`, if that is another one.
std::optional<int64_t> ProtectedLimit(const ConfigMap& configs, std::string_view name, int64_t configured);

// kPolicyViolation if the topic is protected, and the change would let retention or compaction take records sooner.
// Here and below, `defaults` are this broker's settings for a topic without configs.
Status CheckKeepsRecords(const Topic& topic, const SetTopicConfigs& change, const TopicSettings& defaults);
// Adds the changes of hidden configs that follow from `change`, which may be empty.
void AddGuardChanges(const Topic& topic, const TopicSettings& defaults, SetTopicConfigs& change);

// Pauses the retention of a topic that is being restored. The pause has no end yet.
void PauseRetention(ConfigMap& configs);
bool IsPaused(const ConfigMap& configs);
// Empty unless the retention is paused, and the pause has an end.
std::optional<WallTime> PauseEndOf(const ConfigMap& configs);
// Gives the pause its end once the restore is complete, and removes it when that end has come.
void AdvancePause(const Topic& topic, const TopicSettings& defaults, WallTime now, SetTopicConfigs& change);

// False if neither AddGuardChanges nor AdvancePause has anything to do for an unchanged topic.
bool IsGuarded(const Topic& topic);

}  // namespace chronik::metadata
