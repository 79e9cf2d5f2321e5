// SPDX-License-Identifier: Apache-2.0
// A total, and its rate over the last 15 to 30 seconds.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "kernel/base/clock.h"

namespace chronik::diagnostics {

class Rate {
 public:
  static constexpr std::chrono::seconds kWindow{15};

  explicit Rate(Instant now) : since_(now), window_(now) {}

  void Add(uint64_t amount, Instant now) {
    Advance(now);
    total_ += amount;
  }
  uint64_t total() const { return total_; }
  // The first request of a client is no rate yet, so the time counts as a second at least.
  double PerSecond(Instant now) const {
    Rate current = *this;
    current.Advance(now);
    return static_cast<double>(total_ - current.at_since_) /
           std::max(1.0, std::chrono::duration<double>(now - current.since_).count());
  }

 private:
  void Advance(Instant now) {
    if (now - window_ < kWindow) return;
    const auto windows = (now - window_) / kWindow;
    at_since_ = windows == 1 ? at_window_ : total_;
    at_window_ = total_;
    window_ += windows * kWindow;
    since_ = window_ - kWindow;
  }

  Instant since_;          // the start of the previous window
  Instant window_;         // of the present one
  uint64_t at_since_ = 0;  // the total at these times
  uint64_t at_window_ = 0;
  uint64_t total_ = 0;
};

}  // namespace chronik::diagnostics
