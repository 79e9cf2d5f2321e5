// SPDX-License-Identifier: Apache-2.0
// `chronikctl queue create` and `queue describe`. A queue has the name of its share group.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/ctl/group_client.h"

namespace chronik::ctl {

struct NewQueueOptions {
  std::string topic;
  std::string dead_letter_topic;     // empty: none
  int32_t partitions = -1;           // of a new topic; -1: the broker's default
  std::string from = "beginning";    // see ResolvePosition
  std::vector<std::string> configs;  // key=value
};

// As FindGroup, but it fails for a consumer group.
ListedGroup FindQueue(const KafkaCluster& cluster, const std::string& group);

// Keeps the topics and the progress that exist, so it can be repeated.
int QueueCreate(const Globals& globals, const std::string& group, const NewQueueOptions& options);
int QueueDescribe(const Globals& globals, const std::string& group);

}  // namespace chronik::ctl
