// SPDX-License-Identifier: Apache-2.0
// An age for people.
#pragma once

#include <chrono>
#include <format>
#include <string>

namespace chronik {

// Two units at most, as in "45s", "3m20s", "5h2m" and "12d3h".
inline std::string AgeText(std::chrono::seconds age) {
  using std::chrono::days, std::chrono::hours, std::chrono::minutes, std::chrono::seconds;
  const auto in = [age](seconds large, const char* large_name, seconds small, const char* small_name) {
    return std::to_string(age / large) + large_name + std::to_string(age % large / small) + small_name;
  };
  if (age >= days(1)) return in(days(1), "d", hours(1), "h");
  if (age >= hours(1)) return in(hours(1), "h", minutes(1), "m");
  if (age >= minutes(1)) return in(minutes(1), "m", seconds(1), "s");
  return std::format("{}s", age.count());
}

}  // namespace chronik
