// SPDX-License-Identifier: Apache-2.0
// `chronikctl group`. Each function returns the exit code.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/ctl/command.h"

namespace chronik::ctl {

struct GroupOptions {
  std::string id;
  // The rest is for reset-offsets.
  std::string topic;  // empty: the partitions that the group has offsets for
  std::vector<int32_t> partitions;
  std::string to;  // "earliest", "latest", an offset or a time
  std::optional<int64_t> shift_by;
  bool execute = false;
};

int GroupList(const Globals& globals);
int GroupQueues(const Globals& globals);
int GroupDescribe(const Globals& globals, const GroupOptions& options);
int GroupResetOffsets(const Globals& globals, const GroupOptions& options);
int GroupDelete(const Globals& globals, const GroupOptions& options);

// As GroupDelete, but prints nothing.
void DeleteGroup(const Globals& globals, const std::string& id);

}  // namespace chronik::ctl
