// SPDX-License-Identifier: Apache-2.0
// Upper bounds on real time. A loaded machine can stall any thread for seconds, so each bound gets a grace period and
// the measured time is printed. `--grace-ms 0` checks the bare bounds, on a quiet machine.
#pragma once

#include <chrono>
#include <cstdio>
#include <format>
#include <string>

#include "sdk/conformance/common/calling.h"

namespace chronik_conformance {

// Set by --grace-ms.
inline std::chrono::milliseconds& Grace() {
  static std::chrono::milliseconds grace(20'000);
  return grace;
}

// Prints the measured time, and reports a breach of `rule` if it exceeds `bound` by more than the grace period.
inline void ExpectWithin(std::chrono::duration<double, std::milli> took,
                         std::chrono::duration<double, std::milli> bound, const std::string& rule) {
  std::printf("%.1f ms (bound %.0f ms): %s\n", took.count(), bound.count(), rule.c_str());
  if (took < bound + Grace()) return;
  Breach(std::format("{}: took {} ms", rule, std::chrono::round<std::chrono::milliseconds>(took).count()));
}

}  // namespace chronik_conformance
