// SPDX-License-Identifier: Apache-2.0
// `chronikctl topic stats` and `topic delete-records`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/ctl/command.h"

namespace chronik::ctl {

// Of all topics if `topic` is empty.
int TopicStats(const Globals& globals, const std::string& topic);

struct DeleteRecordsOptions {
  std::string topic;
  std::vector<int32_t> partitions;  // empty: all
  std::string before;               // see ResolvePosition
  bool execute = false;
};
int TopicDeleteRecords(const Globals& globals, const DeleteRecordsOptions& options);

}  // namespace chronik::ctl
