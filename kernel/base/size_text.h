// SPDX-License-Identifier: Apache-2.0
// Sizes for people to read.
#pragma once

#include <array>
#include <cstdint>
#include <format>
#include <string>

namespace chronik {

// "512 B", "1.5 MiB".
inline std::string SizeText(uint64_t bytes) {
  constexpr std::array kUnits = {" B", " KiB", " MiB", " GiB", " TiB", " PiB", " EiB"};
  size_t unit = 0;
  uint64_t rest = 0;
  for (; bytes >= 1024; bytes /= 1024, ++unit) rest = bytes % 1024;
  return std::to_string(bytes) + (unit == 0 ? "" : std::format(".{}", rest * 10 / 1024)) + kUnits[unit];
}

}  // namespace chronik
