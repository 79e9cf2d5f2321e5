// SPDX-License-Identifier: Apache-2.0
// Names a partition and its leader.
#pragma once

#include <cstdint>

#include "kernel/base/ids.h"

namespace chronik::model {

// A partition that the caller found in the metadata image.
struct PartitionRef {
  TopicId topic;
  PartitionId partition;
  GroupId group;
};

// Who leads a partition, as far as this broker knows. leader 0: nobody, an election is under way.
struct LeaderInfo {
  NodeId leader;
  int32_t epoch = -1;
};

}  // namespace chronik::model
