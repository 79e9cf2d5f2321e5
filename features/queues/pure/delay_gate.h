// SPDX-License-Identifier: Apache-2.0
// Holds a share group behind the log by share.delivery.delay.ms: delivery ends at the first batch that is too young.
// Pure.
//
// A batch also passes once this leader has known of it for the delay, so a timestamp in the future blocks no queue.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"

namespace chronik::share {

class DelayGate {
 public:
  struct Moment {
    Instant mono;
    WallTime wall;
    Offset log_end;
  };

  void SetDelay(std::chrono::milliseconds delay);
  // Whether the batch between `offset` and `end` is due. If not, the gate closes at `offset` until it is.
  bool Admit(Offset offset, Offset end, WallTime timestamp, const Moment& now);
  void Expire(Instant now);

  Offset Limit(Offset end) const { return opens_ ? std::min(end, closed_at_) : end; }
  std::optional<Instant> opens() const { return opens_; }

 private:
  std::chrono::milliseconds delay_{0};
  std::optional<Instant> opens_;
  Offset closed_at_{0};
  Offset seen_end_{0};  // the log had reached this offset at seen_
  Instant seen_;
  Offset passed_{0};  // earlier batches are not held again for a redelivery
};

}  // namespace chronik::share
