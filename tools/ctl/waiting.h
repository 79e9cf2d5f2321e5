// SPDX-License-Identifier: Apache-2.0
// The option --wait of commands that start something long.
#pragma once

#include <chrono>
#include <thread>

#include "tools/ctl/command.h"

namespace chronik::ctl {

struct Waiting {
  bool wait = false;
  int within_s = 600;
};

// Polls `done`, also while the broker that is asked restarts. False if the time runs out.
template <class Done>
bool WaitUntil(const Waiting& waiting, Done done) {
  constexpr std::chrono::milliseconds kPollInterval{200};
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(waiting.within_s);
  for (;; std::this_thread::sleep_for(kPollInterval)) {
    const bool late = std::chrono::steady_clock::now() >= deadline;
    try {
      if (done()) return true;
    } catch (const Failure& failure) {
      if (late || failure.code != kNotReachable) throw;
    }
    if (late) return false;
  }
}

}  // namespace chronik::ctl
