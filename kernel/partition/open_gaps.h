// SPDX-License-Identifier: Apache-2.0
// How long a leader waits for a batch that a later one of its producer has overtaken.
//
// librdkafka can send a batch to one broker while another of its threads still handles the failure of the batch before.
// A sequence error then ends the producer, or makes it raise its epoch. Under the new epoch it sends the unacknowledged
// batches of all its partitions again, and no broker can recognize those that are stored already.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"

namespace chronik::partition {

class OpenGaps {
 public:
  static constexpr std::chrono::seconds kPatience{3};

  // Notes a gap behind the producer's newest batch, which is at `newest`. Returns whether to wait for it to close.
  bool MayClose(ProducerId producer, Offset newest, Instant now) {
    if (gaps_.size() >= kMax && !gaps_.contains(producer)) {
      std::erase_if(gaps_, [now](const auto& gap) { return now - gap.second.since >= 2 * kPatience; });
      if (gaps_.size() >= kMax) return true;  // its wait begins once there is room
    }
    Gap& gap = gaps_[producer];
    if (gap.behind != newest) gap = {newest, now};
    return now - gap.since < kPatience;
  }
  void Clear() { gaps_.clear(); }

 private:
  static constexpr size_t kMax = 64;
  struct Gap {
    Offset behind{-1};
    Instant since{};
  };

  std::map<ProducerId, Gap> gaps_;
};

}  // namespace chronik::partition
