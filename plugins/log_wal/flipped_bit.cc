// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/flipped_bit.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "plugins/log_wal/format.h"

namespace chronik_log_wal {

// The checksum is linear: the last bit changes it by the polynomial, and each earlier bit by one more shift of that.
std::optional<Bit> FindFlippedBit(size_t size, uint32_t found, uint32_t expected) {
  constexpr uint32_t kPolynomial = 0x82f63b78;
  uint32_t difference = kPolynomial;
  for (uint64_t bit = uint64_t{8} * size; bit-- > 0;) {
    if (difference == (found ^ expected)) return Bit{bit / 8, static_cast<uint8_t>(1U << bit % 8)};
    difference = (difference >> 1) ^ ((difference & 1) * kPolynomial);
  }
  return std::nullopt;
}

bool CorrectFlippedBit(std::span<uint8_t> bytes) {
  uint32_t stored = 0;
  const size_t covered = bytes.size() - sizeof stored;
  std::memcpy(&stored, &bytes[covered], sizeof stored);
  const uint32_t found = Crc32c(bytes.data(), covered);
  if (found == stored) return false;
  if (std::has_single_bit(found ^ stored)) {
    std::memcpy(&bytes[covered], &found, sizeof found);
    return true;
  }
  const std::optional<Bit> bit = FindFlippedBit(covered, found, stored);
  if (bit) bytes[bit->byte] ^= bit->mask;
  return bit.has_value();
}

// A write that stops at or in a sector leaves old bytes from there to the sector's edge. These differ from the new ones
// by a single bit only if they are very few, or if they are zeros where nearly all were to be zeros.
bool TearExplains(std::span<const uint8_t> bytes, uint64_t position, size_t byte) {
  constexpr size_t kFewBytes = 2;
  const size_t in_sector = (position + byte) % kSectorBytes;
  const size_t begin = byte - std::min(byte, in_sector);
  const size_t end = std::min(bytes.size(), byte + kSectorBytes - in_sector);
  const auto explains = [&](size_t from, size_t to) {
    return to - from <= kFewBytes ||
           std::ranges::all_of(bytes.subspan(from, to - from), [](uint8_t b) { return b == 0; });
  };
  return explains(begin, byte + 1) || explains(byte, end);
}

}  // namespace chronik_log_wal
