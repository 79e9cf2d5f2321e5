// SPDX-License-Identifier: Apache-2.0
// The configs that `queue create` and a cluster file give a queue. Those of a bare share group are Kafka's, which can
// lose jobs.
#pragma once

#include <string>

#include "features/queues/ctl/queue_config.h"

namespace chronik::ctl {

std::string DefaultLetterTopic(const std::string& topic);
ConfigValues QueueDefaults(const std::string& letter_topic);
// Kafka's values of the same configs.
ConfigValues BareGroupDefaults();
// Fails if the topic exists, and has another purpose. `remedy` says how to name another one.
void RefuseForeignLetterTopic(const Globals& globals, const std::string& letter_topic, const std::string& remedy);

}  // namespace chronik::ctl
