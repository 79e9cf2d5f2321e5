// SPDX-License-Identifier: Apache-2.0
// Decides when a prefix of the sink is listed and swept: only after something may have left an unused object there.
#pragma once

#include <optional>

#include "kernel/base/clock.h"

namespace chronik::archive {

class SweepSchedule {
 public:
  explicit SweepSchedule(Duration delay) : delay_(delay) {}

  // An object may have become unused, or a put that was given up may yet complete. Some sweep begins at least the delay
  // later. Frequent calls do not postpone an earlier one.
  void Request(Instant now) {
    last_ = now + delay_;
    if (!due_) due_ = last_;
  }
  void OnSwept(Instant begun) { due_ = begun < last_ ? std::optional(begun + delay_) : std::nullopt; }
  const std::optional<Instant>& due() const { return due_; }

 private:
  const Duration delay_;
  Instant last_{};
  std::optional<Instant> due_;
};

}  // namespace chronik::archive
