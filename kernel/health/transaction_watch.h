// SPDX-License-Identifier: Apache-2.0
// Detects a hanging transaction in one partition: one that stays open for longer than any coordinator allows (KIP-664).
// The watch uses offsets and the monotonic clock, because timestamps in records are the clients' own.
#pragma once

#include <chrono>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"

namespace chronik::health {

class TransactionWatch {
 public:
  // Time for the coordinator to abort an expired transaction, including an election.
  static constexpr std::chrono::minutes kGrace{1};

  // Call it every few seconds. Returns whether the transaction that begins at `last_stable` hangs.
  bool Observe(Offset last_stable, Offset high_watermark, Instant now, Duration max_timeout) {
    if (last_stable >= end_ || high_watermark < end_) {
      end_ = high_watermark;
      since_ = now;
    }
    return last_stable < end_ && now - since_ > max_timeout + kGrace;
  }

 private:
  // Every transaction below `end_` began before `since_`.
  Offset end_{0};
  Instant since_;
};

}  // namespace chronik::health
