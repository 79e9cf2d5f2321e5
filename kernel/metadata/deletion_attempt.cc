// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/deletion_attempt.h"

#include <algorithm>
#include <string>

#include "kernel/metadata/config_value.h"

namespace chronik::metadata {
namespace {

constexpr const char* kAbandonedConfig = "deletion.abandoned";

}  // namespace

uint64_t AbandonedDeletionOf(const ConfigMap& configs) {
  const auto found = configs.find(kAbandonedConfig);
  if (found == configs.end()) return 0;
  return static_cast<uint64_t>(std::max<int64_t>(ParseConfigInteger(found->second).value_or(0), 0));
}

uint64_t CurrentDeletionAttempt(const Topic& topic) { return AbandonedDeletionOf(topic.configs) + 1; }

SetTopicConfigs AbandonDeletion(const TopicId& topic, uint64_t attempt) {
  return {.id = topic, .set = {{kAbandonedConfig, std::to_string(attempt)}}, .remove = {}};
}

void KeepAbandonedDeletion(const ConfigMap& before, ConfigMap& after) {
  if (AbandonedDeletionOf(after) < AbandonedDeletionOf(before)) after[kAbandonedConfig] = before.at(kAbandonedConfig);
}

Status CheckNotAbandoned(const Topic& topic, uint64_t attempt) {
  if (attempt == 0 || attempt > AbandonedDeletionOf(topic.configs)) return {};
  return Error{ErrorCode::kTimedOut,
               "the deletion of topic '" + topic.name + "' took so long that it takes records again; try again"};
}

Status CheckDeletionAttempt(const Topic& topic, const DeleteAndKeepTopic& command) {
  CHRONIK_RETURN_IF_ERROR(CheckNotAbandoned(topic, command.attempt));
  if (command.attempt > 0 && command.archived.size() != topic.partitions.size())
    return Error{ErrorCode::kTimedOut, "topic '" + topic.name + "' got more partitions during its deletion; try again"};
  return {};
}

}  // namespace chronik::metadata
