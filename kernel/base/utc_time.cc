// SPDX-License-Identifier: Apache-2.0
#include "kernel/base/utc_time.h"

#include <chrono>
#include <format>

namespace chronik {
namespace {

// The years of <chrono> end at 32767, and a producer that stamps its records in microseconds is beyond that. The
// calendar repeats after 400 years, so whole cycles are added to the year as a number.
template <class Duration>
std::string IsoText(Duration since_1970) {
  constexpr std::chrono::years kCycle(400);
  const std::chrono::sys_time<Duration> time(since_1970 % kCycle);
  const std::chrono::year_month_day date(std::chrono::floor<std::chrono::days>(time));
  const int64_t year = static_cast<int>(date.year()) + (since_1970 / kCycle * kCycle.count());
  return std::format("{}-{:%m-%dT%T}Z", year, time);
}

}  // namespace

std::string FormatUtc(int64_t milliseconds) { return IsoText(std::chrono::seconds(milliseconds / 1000)); }

std::string FormatUtcWithMillis(int64_t milliseconds) { return IsoText(std::chrono::milliseconds(milliseconds)); }

}  // namespace chronik
