// SPDX-License-Identifier: Apache-2.0
// Keeps the moving averages of a node's model::NodeTraffic.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "kernel/base/clock.h"
#include "kernel/model/node_usage.h"

namespace chronik::planner {

class TrafficMeter {
 public:
  explicit TrafficMeter(Duration window) : window_(window) {}

  // Takes the bytes of each partition since the previous call. There is no result during the first window.
  std::optional<model::NodeTraffic> Add(const std::map<GroupId, uint64_t>& bytes, Instant now);

 private:
  const Duration window_;
  std::optional<Instant> first_;
  Instant latest_;
  std::map<GroupId, double> rates_;
};

}  // namespace chronik::planner
