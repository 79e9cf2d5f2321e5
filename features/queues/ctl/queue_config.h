// SPDX-License-Identifier: Apache-2.0
// The configs of a share group: Kafka's requests for them, and `chronikctl queue config`.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/ctl/configs.h"

namespace chronik::ctl {

using QueueConfigChanges = ConfigChanges;

// Only those that are set for the group.
ConfigValues ReadQueueConfigs(const Globals& globals, const std::string& group);
void AlterQueueConfigs(const Globals& globals, const std::string& group, const QueueConfigChanges& changes,
                       bool validate_only = false);
ConfigValues WithChanges(ConfigValues configs, const QueueConfigChanges& changes);

int QueueConfigGet(const Globals& globals, const std::string& group);
int QueueConfigChange(const Globals& globals, const std::string& group, const QueueConfigChanges& changes);

}  // namespace chronik::ctl
