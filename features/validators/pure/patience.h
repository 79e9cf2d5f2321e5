// SPDX-License-Identifier: Apache-2.0
// Decides whether a batch waits for a validator that has no verdict yet. Responses leave a connection in order, so a
// waiting batch also delays the client's other topics. That is worth it for the look-up of a new schema, but not during
// an outage. Pure; one for each shard.
#pragma once

#include <chrono>
#include <map>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"

namespace chronik::validators {

class Patience {
 public:
  static constexpr std::chrono::seconds kWait{1};
  static constexpr std::chrono::seconds kWaitWithoutRetry{30};
  // After a wait in vain, no batch of the topic waits until all have had their verdict for so long.
  static constexpr std::chrono::seconds kOutage{10};

  // `lost_if_refused`: its producer hears no response, and so will not send it again.
  bool Waits(const TopicId& topic, Duration waited, bool lost_if_refused, Instant now) {
    if (lost_if_refused) return waited < kWaitWithoutRetry;
    std::erase_if(outage_until_, [now](const auto& outage) { return outage.second <= now; });
    if (waited < kWait && !outage_until_.contains(topic)) return true;
    outage_until_[topic] = now + kOutage;
    return false;
  }

 private:
  std::map<TopicId, Instant> outage_until_;
};

}  // namespace chronik::validators
