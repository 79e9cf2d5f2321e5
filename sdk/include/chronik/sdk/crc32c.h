// SPDX-License-Identifier: Apache-2.0
// CRC-32C (Castagnoli), which the interfaces use for checksums. Needs ISA-L: link `isal`.
#pragma once

#include <isa-l/crc.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

#include <chronik/sdk/version.h>

CHRONIK_SDK_BEGIN

namespace crc32c_detail {

// ISA-L chooses the instructions for the processor. It counts in int, and only reads `data`.
inline uint32_t Portable(uint32_t state, const unsigned char* data, size_t size) noexcept {
  for (size_t step = 0; size > 0; data += step, size -= step) {
    step = std::min<size_t>(size, 1 << 30);
    state = crc32_iscsi(const_cast<unsigned char*>(data), static_cast<int>(step), state);
  }
  return state;
}

}  // namespace crc32c_detail

// Of `bytes` behind what `crc` is the checksum of; 0 to begin with.
inline uint32_t Crc32c(std::span<const std::byte> bytes, uint32_t crc = 0) noexcept {
  const auto* data = reinterpret_cast<const unsigned char*>(bytes.data());
  return ~crc32c_detail::Portable(~crc, data, bytes.size());
}

CHRONIK_SDK_END
