// SPDX-License-Identifier: Apache-2.0
// `chronikctl queue create` and `queue delete`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/ctl/command.h"

namespace chronik::ctl {

struct NewQueueOptions {
  std::string topic;
  std::string dead_letter_topic;     // empty: the one in the configs, or else TOPIC.dead
  int32_t partitions = -1;           // of a new topic; -1: the broker's default
  std::string from = "beginning";    // see ResolvePosition
  std::vector<std::string> configs;  // key=value
};

void CreateLetterTopic(const Globals& globals, const std::string& topic, bool validate_only);
// StartQueue gives the group its start offsets in `options.topic`. CheckStart fails if that would not work.
void CheckStart(const Globals& globals, const std::string& group, const NewQueueOptions& options);
void StartQueue(const Globals& globals, const std::string& group, const NewQueueOptions& options);

// Checks all steps before the first change. Keeps the topics and the progress that exist, so it can be repeated.
int QueueCreate(const Globals& globals, const std::string& group, NewQueueOptions options);
// Keeps the position of the redrive, or a new queue of that name would send the same letters back again.
int QueueDelete(const Globals& globals, const std::string& group);

}  // namespace chronik::ctl
