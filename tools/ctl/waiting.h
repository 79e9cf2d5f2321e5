// SPDX-License-Identifier: Apache-2.0
// The option --wait of commands that start something long.
#pragma once

#include <chrono>
#include <format>
#include <iostream>
#include <string>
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

// Polls `count` until it is 0, and reports each change on standard error.
template <class Count>
void AwaitNone(const Waiting& waiting, const std::string& what, Count count) {
  size_t left = 0;
  const bool done = WaitUntil(waiting, [&] {
    const size_t now = count();
    if (now != 0 && now != left) std::println(std::cerr, "{}: {}", what, now);
    left = now;
    return left == 0;
  });
  if (!done) throw Failure(kNotInTime, std::format("{}: {}", what, left));
}

}  // namespace chronik::ctl
