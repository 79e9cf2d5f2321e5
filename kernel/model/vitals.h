// SPDX-License-Identifier: Apache-2.0
// The measurements that a node sends to its peers every second, so that each can compare itself with the others.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "kernel/base/clock.h"

namespace chronik::model {

struct Vitals {
  WallTime clock;
  uint64_t metadata_version = 0;  // 0: the node does not serve yet
  // By storage class, the fastest durable write in the latest second that had one.
  std::map<std::string, Duration> write_times = {};
  friend bool operator==(const Vitals&, const Vitals&) = default;
};

}  // namespace chronik::model
