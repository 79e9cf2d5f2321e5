// SPDX-License-Identifier: Apache-2.0
#include "features/queues/pure/delay_gate.h"

#include <utility>

namespace chronik::share {

void DelayGate::SetDelay(std::chrono::milliseconds delay) {
  if (std::exchange(delay_, delay) != delay) opens_.reset();
}

bool DelayGate::Admit(Offset offset, Offset end, WallTime timestamp, const Moment& now) {
  constexpr std::chrono::milliseconds kResolution{1};  // timestamps are rounded down
  if (delay_.count() == 0 || end <= passed_) return true;
  const auto age = now.wall - (timestamp < WallTime() ? now.wall : std::min(timestamp, now.wall));
  if (age > delay_) return true;
  if (end > seen_end_) {
    seen_end_ = now.log_end;
    seen_ = now.mono;
  }
  const Instant due = std::min<Instant>(now.mono + (delay_ - age + kResolution), seen_ + delay_);
  if (due <= now.mono) {
    passed_ = end;
    return true;
  }
  closed_at_ = offset;
  opens_ = due;
  return false;
}

void DelayGate::Expire(Instant now) {
  if (opens_ && *opens_ <= now) opens_.reset();
}

}  // namespace chronik::share
