// SPDX-License-Identifier: Apache-2.0
// Timestamps for people.
#pragma once

#include <array>
#include <cstdint>
#include <ctime>
#include <format>
#include <string>

namespace chronik {

// "2001-09-09T01:46:40Z" for 1,000,000,000,000 ms since 1970.
inline std::string FormatUtc(int64_t milliseconds) {
  const std::time_t seconds = milliseconds / 1000;
  std::tm parts{};
  std::array<char, 40> text{};
  if (::gmtime_r(&seconds, &parts) == nullptr) return std::format("{} ms", milliseconds);
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%SZ", &parts)};
}

}  // namespace chronik
