// SPDX-License-Identifier: Apache-2.0
// The configs of a queue in a cluster file. An entry implies the QueueDefaults that it leaves out, and their
// dead-letter topic.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "tools/ctl/apply/plan.h"
#include "tools/ctl/configs.h"

namespace chronik::ctl {

struct QueueEntry {
  ManagedObject object;
  std::vector<std::string> topics;
  ConfigValues declared;
  ConfigValues current = {};
  std::set<std::string> started = {};  // the topics that the queue reads already
};

// An exported entry states Kafka's defaults where they apply, so that it implies nothing.
ConfigValues ExportedQueueConfigs(ConfigValues own);
ConfigValues WantedQueueConfigs(const QueueEntry& entry, Plan& plan);
bool ImpliesLetterTopic(const QueueEntry& entry, const std::string& topic, Plan& plan);
// Adds the creation of such a topic, unless it exists or the file has it.
void PlanLetterTopic(const Entry& entry, const std::string& topic, Plan& plan);

}  // namespace chronik::ctl
