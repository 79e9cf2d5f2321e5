// SPDX-License-Identifier: Apache-2.0
// The time by which records, offsets and producers expire: this node's clock, unless that is well ahead of the median
// of the cluster's. A clock that is behind only delays a deletion, so it stands.
#pragma once

#include <atomic>
#include <chrono>
#include <optional>

#include "kernel/base/clock.h"

namespace chronik::partition {

// Any thread.
class AgreedClock {
 public:
  static constexpr std::chrono::seconds kTolerance{30};

  // The median runs on with the monotonic clock, so a jump of this node's clock has no effect before the next call.
  // nullopt: there is no other clock.
  void SetMedian(std::optional<WallTime> median, Instant now) {
    origin_.store(median ? *median - Elapsed(now) : kNone);
  }

  WallTime Now(const Clock& clock) const {
    const WallTime own = clock.WallNow();
    const WallTime origin = origin_.load(std::memory_order_relaxed);
    if (origin == kNone) return own;
    const WallTime median = origin + Elapsed(clock.Now());
    return own - median > kTolerance ? median : own;
  }

 private:
  static constexpr WallTime kNone = WallTime::max();

  static WallTime::duration Elapsed(Instant now) {
    return std::chrono::duration_cast<WallTime::duration>(now.time_since_epoch());
  }

  std::atomic<WallTime> origin_{kNone};  // the median when the monotonic clock was 0
};

}  // namespace chronik::partition
