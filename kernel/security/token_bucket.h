// SPDX-License-Identifier: Apache-2.0
// A token bucket that may go into debt: a request is served first, and its client waits afterwards.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "kernel/base/clock.h"

namespace chronik::security {

class TokenBucket {
 public:
  using Seconds = std::chrono::duration<double>;
  struct Limit {
    double per_second = 0;
    Seconds burst{1};  // an unused bucket holds the tokens of so long
    // Unless 0, tokens that were taken count for one or two such windows at most, as in Kafka. Otherwise clients that
    // time out and send again could add to their debt without end.
    Seconds window{0};
  };

  // Takes `amount` tokens, and returns how long it takes until the bucket is out of debt. A negative amount gives them
  // back.
  Seconds Take(double amount, const Limit& limit, Instant now) {
    used_ = std::max(0.0, UsedAt(now) + amount);
    updated_ = std::max(updated_, now);
    if (limit.window > Seconds(0)) used_ = std::min(used_, AddToWindow(amount, limit.window));
    per_second_ = limit.per_second;
    return std::max(Seconds(0), Seconds(used_ / per_second_) - limit.burst);
  }

  // A full bucket is the same as a new one.
  bool IsFull(Instant now) const { return UsedAt(now) == 0; }

 private:
  double UsedAt(Instant now) const {
    return std::max(0.0, used_ - per_second_ * Seconds(std::max(now, updated_) - updated_).count());
  }

  // Returns the tokens of this window and the one before.
  double AddToWindow(double amount, Seconds window) {
    const auto number = static_cast<int64_t>(updated_.time_since_epoch() / window);
    if (number != window_number_) {
      in_former_window_ = number == window_number_ + 1 ? in_window_ : 0;
      in_window_ = 0;
      window_number_ = number;
    }
    in_window_ += amount;
    return std::max(0.0, in_former_window_ + in_window_);
  }

  int64_t window_number_ = 0;
  double in_window_ = 0;
  double in_former_window_ = 0;
  double used_ = 0;
  double per_second_ = 0;
  Instant updated_;
};

}  // namespace chronik::security
