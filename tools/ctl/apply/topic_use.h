// SPDX-License-Identifier: Apache-2.0
// Finds the topics that applications use, so that neither --prune nor `topic delete` removes them by mistake.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "tools/ctl/command.h"

namespace chronik::ctl {

// All return a reason for each of `topics` that is in use, or whose use cannot be told.
using TopicUses = std::map<std::string, std::string>;

// The topic has a record with a timestamp of the last week.
TopicUses FindWrittenTopics(const Globals& globals, const std::set<std::string>& topics);
enum class Queues : uint8_t { kIgnored, kCounted };
// A group has offsets, an assignment or its dead letters in the topic, or Kafka Streams has named it after a group.
TopicUses FindReadTopics(const Globals& globals, const std::set<std::string>& topics, Queues queues);
// Either of them. Queues are ignored, because they review the deletions of a plan themselves.
TopicUses FindUsedTopics(const Globals& globals, const std::set<std::string>& topics);

}  // namespace chronik::ctl
