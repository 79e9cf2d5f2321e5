// SPDX-License-Identifier: Apache-2.0
// Finds a single flipped bit from the difference of two checksums. In up to 256 MiB, CRC-32C gives each bit a
// difference of its own, and no two bits that of one. Other damage to n bits passes for one bit with the chance n/2^32.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace chronik_log_wal {

struct Bit {
  size_t byte = 0;
  uint8_t mask = 0;
};

// The bit of `size` bytes that makes their checksum `found` instead of `expected`.
std::optional<Bit> FindFlippedBit(size_t size, uint32_t found, uint32_t expected);

// `bytes` end with the checksum of the rest. Returns whether it failed by one bit, which is now right again.
bool CorrectFlippedBit(std::span<uint8_t> bytes);

// Whether an unfinished write can have left one wrong bit at `byte` of `bytes`, which lie at `position` in their file.
bool TearExplains(std::span<const uint8_t> bytes, uint64_t position, size_t byte);

}  // namespace chronik_log_wal
