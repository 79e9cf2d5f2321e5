// SPDX-License-Identifier: Apache-2.0
// The faults of a simulated snapshot sink.
#pragma once

#include <chrono>
#include <cstdint>

#include "kernel/archive/sink/test_sink.h"
#include "tests/simulation/random.h"

namespace chronik::sim::brokers {

enum class Weather : uint8_t { kFine, kFlaky, kLate, kLying, kDown };

inline Weather DrawWeather(Random& random) {
  return random.Percent(60) ? static_cast<Weather>(random.Between(1, 4)) : Weather::kFine;
}

inline sink::TestSink::Fate DrawFate(Weather weather, sink::TestSink::Call call, Random& random) {
  using Call = sink::TestSink::Call;
  constexpr std::chrono::milliseconds kLatest{1500};  // that a request takes effect
  sink::TestSink::Fate fate{.delay = random.LogNormal(std::chrono::milliseconds(2))};
  if (weather == Weather::kFine || (weather != Weather::kDown && !random.Percent(40))) return fate;
  const Duration late = random.Between(fate.delay, kLatest);
  switch (weather) {
    case Weather::kFlaky:
      fate.fails = true;
      fate.lost = random.OneIn(2);
      fate.effect_after = late;
      break;
    case Weather::kLate: random.OneIn(2) ? void(fate.delay = late) : void(fate.again_after = late); break;
    case Weather::kLying:
      fate.lost = call == Call::kCommit;
      fate.garbled = call == Call::kGet;
      break;
    default: fate.fails = fate.lost = true; break;
  }
  return fate;
}

}  // namespace chronik::sim::brokers
