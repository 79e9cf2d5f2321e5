// SPDX-License-Identifier: Apache-2.0
#include "kernel/replica/window_controller.h"

#include <algorithm>

namespace chronik::replica {
namespace {

constexpr std::chrono::seconds kDrainPeriod{2};
constexpr std::chrono::seconds kPatienceMin{2};
constexpr double kInitialBytes = 16 << 10;  // more would hold up live records during TCP's slow start
constexpr double kSmallWindowBytes = 1 << 20;
constexpr double kGrowthBytes = 8 << 10;  // in each round trip; it makes the shares of several senders converge
constexpr uint64_t kMessagesPerWindow = 8;
constexpr int kWritesPerTarget = 6;
constexpr std::chrono::seconds kQueueTargetMax{1};

double Ratio(Duration a, Duration b) { return std::chrono::duration<double>(a) / b; }

}  // namespace

WindowController::WindowController(uint64_t bytes_max)
    : bytes_max_(static_cast<double>(std::max(bytes_max, kBytesMin))), bytes_(kInitialBytes) {}

uint64_t WindowController::message_bytes() const { return std::max(bytes() / kMessagesPerWindow, kBytesMin / 2); }

Duration WindowController::patience() const { return std::max<Duration>(kPatienceMin, 4 * latest_); }

void WindowController::Resize(double bytes) { bytes_ = std::clamp<double>(bytes, kInitialBytes, bytes_max_); }

void WindowController::SetWriteTime(Duration time) {
  target_ = std::clamp<Duration>(kWritesPerTarget * time, kQueueTarget, kQueueTargetMax);
}

void WindowController::OnAck(const Ack& ack) {
  latest_ = std::max(ack.received - ack.sent, Duration(1));
  const int64_t period = ack.wall_time.time_since_epoch() / kDrainPeriod;
  if (!period_) {
    period_ = period;
    base_ = latest_;
  }
  if (draining_since_) {
    if (ack.sent < *draining_since_) return;
    draining_since_.reset();
    period_ = period;
    previous_base_ = base_;
    base_ = latest_;
  }
  if (!previous_base_) base_ = std::min(base_, latest_);
  const Duration base = std::min(base_, previous_base_.value_or(base_));
  if (period != period_) {
    draining_since_ = ack.received;
    return Resize(bytes_ * Ratio(base, base + 2 * target_));
  }
  double gain = std::clamp(Ratio(base + target_, latest_) - 1, -0.5, 1.0) + (kGrowthBytes / bytes_);
  // On a distant path the target is a small part of the round trip, and a small window would take seconds to grow.
  if (bytes_ < kSmallWindowBytes && latest_ < base + target_ / 4) gain = std::max(gain, 0.5);
  const bool limits = ack.inflight_bytes >= bytes() / 2 || ack.bytes >= message_bytes() / 2;
  if (gain < 0 || limits) Resize(bytes_ + (gain * std::min(bytes_, static_cast<double>(ack.bytes))));
}

}  // namespace chronik::replica
