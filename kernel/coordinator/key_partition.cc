// SPDX-License-Identifier: Apache-2.0
#include "kernel/coordinator/key_partition.h"

#include <cstdint>
#include <cstdlib>

namespace chronik::coordinator {
namespace {

// Java's String.hashCode, which runs over UTF-16 code units. Invalid UTF-8 counts as its bytes.
uint32_t HashCode(const std::string& text) {
  uint32_t hash = 0;
  for (size_t i = 0; i < text.size();) {
    const auto first = static_cast<uint8_t>(text[i]);
    const size_t length = first < 0xC0 ? 1 : first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
    uint32_t point = length == 1 ? first : first & (0x7Fu >> length);
    for (size_t k = 1; k < length && i + k < text.size(); ++k)
      point = point << 6 | (static_cast<uint8_t>(text[i + k]) & 0x3Fu);
    i += length;
    if (point < 0x10000) {
      hash = hash * 31 + point;
    } else {
      hash = hash * 31 + (0xD800u + ((point - 0x10000) >> 10));
      hash = hash * 31 + (0xDC00u + ((point - 0x10000) & 0x3FFu));
    }
  }
  return hash;
}

}  // namespace

PartitionId PartitionOfKey(const std::string& key, size_t count) {
  const auto hash = static_cast<int32_t>(HashCode(key));
  const int32_t positive = hash == INT32_MIN ? 0 : std::abs(hash);
  return PartitionId(positive % static_cast<int32_t>(count));
}

}  // namespace chronik::coordinator
