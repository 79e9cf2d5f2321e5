// SPDX-License-Identifier: Apache-2.0
// Compares a queue's configs with its topics, which the broker does not do.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "features/queues/ctl/queue_config.h"

namespace chronik::ctl {

inline constexpr int8_t kTopicResource = 2;

// Includes the defaults. Failure(kNotFound) if there is no such topic.
ConfigValues ReadTopicConfigs(const Globals& globals, const std::string& topic);
bool AcceptsLetters(const ConfigValues& topic_configs);

// Fails if the dead-letter topic is one of `topics`.
void RefuseLetterLoop(const ConfigValues& configs, const std::set<std::string>& topics);
// Warns on standard error of each way in which the queue would stall or lose jobs.
void WarnOfRisks(const Globals& globals, const ConfigValues& configs, const std::set<std::string>& topics);
void WarnOperator(const std::string& text);

}  // namespace chronik::ctl
