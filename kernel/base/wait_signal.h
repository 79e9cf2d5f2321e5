// SPDX-License-Identifier: Apache-2.0
// Ends a wait early: a request that may wait for data is told that its client asked for something else behind it.
#pragma once

#include <utility>

#include "kernel/base/function.h"

namespace chronik {

// One thread only. Shared by who may end the wait and who waits.
class WaitSignal {
 public:
  void End() {
    ended_ = true;
    if (auto on_end = std::exchange(on_end_, nullptr)) on_end();
  }
  // Called once: by End, or now if that was before.
  void OnEnd(UniqueFunction<void()> on_end) {
    if (ended_) return on_end();
    on_end_ = std::move(on_end);
  }
  bool ended() const { return ended_; }

 private:
  UniqueFunction<void()> on_end_;
  bool ended_ = false;
};

}  // namespace chronik
