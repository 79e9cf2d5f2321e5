// SPDX-License-Identifier: Apache-2.0
// Finds and writes ranges of zeros in a file. A range is [begin, end).
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "plugins/log_wal/file_system.h"

namespace chronik_log_wal {

inline constexpr uint64_t kZerosAtOnce = 128 << 10;

// False also if the range cannot be read. Data shows in the first block as a rule, so that one is read alone.
inline bool HasOnlyZeros(File& file, uint64_t begin, uint64_t end) {
  std::vector<char> bytes;
  for (uint64_t step = 4096; begin < end; begin += bytes.size(), step = kZerosAtOnce) {
    bytes.resize(std::min(step, end - begin));
    if (file.ReadAt(begin, bytes.data(), bytes.size()) != 0) return false;
    if (std::ranges::any_of(bytes, [](char byte) { return byte != 0; })) return false;
  }
  return true;
}

// An errno.
inline int WriteZeros(File& file, uint64_t begin, uint64_t end) {
  static const std::vector<char> kZeros(kZerosAtOnce, 0);
  for (; begin < end; begin += kZerosAtOnce) {
    if (const int error = file.WriteAt(begin, kZeros.data(), std::min(kZerosAtOnce, end - begin))) return error;
  }
  return 0;
}

}  // namespace chronik_log_wal
