// SPDX-License-Identifier: Apache-2.0
// Decides when a replica writes a checkpoint. A start after a crash reads the log behind the checkpoint, for every
// partition of the node, so even a small backlog gets one in time.
#pragma once

#include <chrono>
#include <cstdint>
#include <utility>

#include "kernel/base/timer.h"

namespace chronik::replica {

class CheckpointSchedule {
 public:
  explicit CheckpointSchedule(Executor& executor) : timer_(executor) {}

  uint64_t backlog_bytes() const { return backlog_bytes_; }
  void OnApplied(uint64_t bytes) { backlog_bytes_ += bytes; }
  void OnCheckpoint(uint64_t bytes) {
    checkpoint_bytes_ = bytes;
    backlog_bytes_ = 0;
    timer_.Cancel();
  }

  // Calls `due` once the backlog has waited long enough; never while it is cheaper to read than to write a checkpoint.
  template <class Due>
  void Arm(Due due) {
    if (backlog_bytes_ < kSmallBacklog || backlog_bytes_ < checkpoint_bytes_) return;
    const bool large = backlog_bytes_ >= kLargeBacklog && backlog_bytes_ >= 8 * checkpoint_bytes_;
    if (std::exchange(armed_for_large_, large) == large && timer_.pending()) return;
    timer_.Start(std::chrono::seconds(large ? 5 : 300), std::move(due));
  }
  void Stop() { timer_.Cancel(); }

  // Whether the durable checkpoint may have a local state.
  bool has_local_state() const { return has_local_state_; }
  void SetHasLocalState(bool has) { has_local_state_ = has; }

 private:
  static constexpr uint64_t kSmallBacklog = 32 << 10;
  static constexpr uint64_t kLargeBacklog = 1 << 20;

  uint64_t backlog_bytes_ = 0;  // of the entries that were applied since the last checkpoint
  uint64_t checkpoint_bytes_ = 0;
  Timer timer_;
  bool armed_for_large_ = false;
  bool has_local_state_ = false;
};

}  // namespace chronik::replica
