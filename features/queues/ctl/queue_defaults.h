// SPDX-License-Identifier: Apache-2.0
// The configs that `queue create` gives a new queue. Those of a bare share group are Kafka's, which can lose jobs.
#pragma once

#include <string>

#include "features/queues/ctl/queue_config.h"

namespace chronik::ctl {

// Adds the defaults that `changes` and the configs from `before` leave open, except the dead-letter topic.
void AddQueueDefaults(const Globals& globals, const std::string& group, const ConfigValues& before,
                      QueueConfigChanges& changes);
// Fails if a topic of that name exists and has another purpose.
std::string DefaultLetterTopic(const Globals& globals, const std::string& topic);

}  // namespace chronik::ctl
