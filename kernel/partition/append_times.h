// SPDX-License-Identifier: Apache-2.0
// When a leader's log reached which index, so that a follower's lag can be given in time without reading the log, and
// without trusting the timestamps of producers.
#pragma once

#include <optional>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"

namespace chronik::partition {

class AppendTimes {
 public:
  static constexpr size_t kSamplesMax = 32;

  // Forgets everything. Entries up to `last` are older than `now`, by an unknown time.
  void Begin(LogIndex last, Instant now) { samples_ = {{last, now}}; }
  // The log ends at `last` now, and the followers have it up to `matches`, whose times are kept exact.
  void Sample(LogIndex last, Instant now, const std::vector<LogIndex>& matches);
  // A log that ends at `match` has every entry that was appended before this time. Empty if that is before Begin.
  std::optional<Instant> CompleteUntil(LogIndex match) const;

 private:
  struct Point {
    LogIndex last;
    Instant time;
  };

  std::vector<Point> samples_;  // both fields ascend
};

}  // namespace chronik::partition
