// SPDX-License-Identifier: Apache-2.0
// Whether something has been true at every look for a while.
#pragma once

#include <optional>

#include "kernel/base/clock.h"

namespace chronik::health {

class Lasting {
 public:
  explicit Lasting(Duration patience) : patience_(patience) {}

  void Observe(bool is_true, Instant now) {
    since_ = is_true ? std::optional(since_.value_or(now)) : std::nullopt;
    holds_ = since_ && now - *since_ >= patience_;
  }
  bool holds() const { return holds_; }

 private:
  Duration patience_;
  std::optional<Instant> since_;
  bool holds_ = false;
};

}  // namespace chronik::health
