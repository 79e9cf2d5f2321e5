// SPDX-License-Identifier: Apache-2.0
// `chronikctl partitions move` and `elect`, over the Kafka protocol. Each function returns the exit code.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/ctl/waiting.h"

namespace chronik::ctl {

struct PlacementOptions {
  std::string topic;                // for elect, empty means all
  std::vector<int32_t> partitions;  // empty: all of the topic
  std::vector<int32_t> replicas;
  bool cancel = false;
  Waiting waiting;
};

int PartitionsMove(const Globals& globals, const PlacementOptions& options);
int PartitionsElect(const Globals& globals, const PlacementOptions& options);

}  // namespace chronik::ctl
