// SPDX-License-Identifier: Apache-2.0
// The settings of streams groups, which settings.cc declares. A group's configs override most of them.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "kernel/base/clock.h"

namespace chronik::streams {

struct Options {
  Duration session_timeout = std::chrono::seconds(45);
  Duration heartbeat_interval = std::chrono::seconds(5);
  Duration initial_rebalance_delay = std::chrono::seconds(3);
  Duration assignment_interval = std::chrono::seconds(1);
  int32_t standby_replicas = 0;
  int32_t max_group_size = 10000;
  Duration task_offset_interval = std::chrono::minutes(1);
  int64_t acceptable_recovery_lag = 10000;
  std::vector<std::string> rack_tags = {};
};

}  // namespace chronik::streams
