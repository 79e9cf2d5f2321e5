// SPDX-License-Identifier: Apache-2.0
// A link or a disk that moves so many bytes a second, first come, first served.
#pragma once

#include <algorithm>
#include <cstdint>

#include "kernel/base/clock.h"

namespace chronik::sim {

class Bandwidth {
 public:
  // 0: no limit.
  void SetRate(uint64_t bytes_per_second) { rate_ = bytes_per_second; }

  // Queues the bytes, and returns the time until all that is queued has passed.
  Duration Take(uint64_t bytes, Instant now) {
    if (rate_ == 0) return Duration(0);
    free_at_ = std::max(free_at_, now) + Duration(bytes * 1'000'000'000 / rate_);
    return free_at_ - now;
  }

 private:
  uint64_t rate_ = 0;
  Instant free_at_;
};

}  // namespace chronik::sim
