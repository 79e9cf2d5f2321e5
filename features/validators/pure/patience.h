// SPDX-License-Identifier: Apache-2.0
// Decides whether a batch waits for a validator that has no verdict yet. Responses leave a connection in order, so a
// waiting batch also delays the client's other topics. That is worth it for the look-up of a new schema, but not during
// an outage. Pure; one for each validator and shard.
#pragma once

#include <chrono>

#include "kernel/base/clock.h"

namespace chronik::validators {

class Patience {
 public:
  static constexpr std::chrono::seconds kWait{1};
  static constexpr std::chrono::seconds kWaitWithoutRetry{30};
  // After a wait in vain, nothing waits until every batch has had its verdict for so long.
  static constexpr std::chrono::seconds kOutage{10};

  // `lost_if_refused`: its producer hears no response, and so will not send it again.
  bool Waits(Duration waited, bool lost_if_refused, Instant now) {
    if (lost_if_refused) return waited < kWaitWithoutRetry;
    if (waited < kWait && now >= outage_until_) return true;
    outage_until_ = now + kOutage;
    return false;
  }

 private:
  Instant outage_until_ = Instant::min();
};

}  // namespace chronik::validators
