// SPDX-License-Identifier: Apache-2.0
// `chronikctl topic`, over the Kafka protocol.
#pragma once

#include <string>
#include <vector>

#include "tools/ctl/command.h"

namespace chronik::ctl {

struct NewTopicOptions {
  std::string name;
  int partitions = -1;  // -1: the broker's default
  int replication_factor = -1;
  std::vector<std::string> configs;  // key=value
  bool if_not_exists = false;
};

struct TopicDeletion {
  std::string name;
  bool if_exists = false;
  bool force = false;        // also if it is in use
  bool accept_loss = false;  // also if archive.keep_deleted cannot keep all records
};

int TopicCreate(const Globals& globals, const NewTopicOptions& options);
// Raises the number of partitions to `options.partitions`.
int TopicAddPartitions(const Globals& globals, const NewTopicOptions& options);
int TopicList(const Globals& globals);
int TopicDescribe(const Globals& globals, const std::string& name);
int TopicDelete(const Globals& globals, const TopicDeletion& deletion);

}  // namespace chronik::ctl
