// SPDX-License-Identifier: Apache-2.0
// The pause before the next attempt at something that the sink has failed.
#pragma once

#include <algorithm>
#include <chrono>

#include "kernel/base/clock.h"

namespace chronik::archive {

class Backoff {
 public:
  void OnFailure(Instant now) {
    pause_ = std::clamp<Duration>(2 * pause_, std::chrono::milliseconds(250), std::chrono::seconds(8));
    until_ = now + pause_;
  }
  void OnSuccess() { pause_ = {}; }
  Instant until() const { return until_; }

 private:
  Duration pause_{};
  Instant until_ = Instant::min();
};

}  // namespace chronik::archive
