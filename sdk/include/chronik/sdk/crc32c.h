// SPDX-License-Identifier: Apache-2.0
// CRC-32C (Castagnoli), which the interfaces use for checksums: by the processor's instruction where it has one.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>

#if defined(__AARCH64EL__)
#include <sys/auxv.h>
#endif

#include <chronik/sdk/version.h>

CHRONIK_SDK_BEGIN

namespace crc32c_detail {

constexpr std::array<uint32_t, 256> kTable = [] {
  constexpr uint32_t kReversedPolynomial = 0x82F63B78;
  std::array<uint32_t, 256> table{};
  for (uint32_t byte = 0; byte < table.size(); ++byte) {
    uint32_t crc = byte;
    for (int bit = 0; bit < 8; ++bit) {
      crc = (crc >> 1) ^ ((crc & 1) != 0 ? kReversedPolynomial : 0);
    }
    table[byte] = crc;
  }
  return table;
}();

// Slice k holds the remainders of a byte that k zero bytes follow (slicing-by-8).
constexpr std::array<std::array<uint32_t, 256>, 8> kSlices = [] {
  std::array<std::array<uint32_t, 256>, 8> slices{kTable};
  for (size_t k = 1; k < slices.size(); ++k) {
    for (size_t byte = 0; byte < kTable.size(); ++byte)
      slices[k][byte] = (slices[k - 1][byte] >> 8) ^ kTable[slices[k - 1][byte] & 0xFF];
  }
  return slices;
}();

inline uint32_t Portable(uint32_t state, const unsigned char* data, size_t size) noexcept {
  for (; size >= 8; size -= 8, data += 8) {
    state = kSlices[7][(data[0] ^ state) & 0xFF] ^ kSlices[6][(data[1] ^ (state >> 8)) & 0xFF] ^
            kSlices[5][(data[2] ^ (state >> 16)) & 0xFF] ^ kSlices[4][data[3] ^ (state >> 24)] ^ kSlices[3][data[4]] ^
            kSlices[2][data[5]] ^ kSlices[1][data[6]] ^ kSlices[0][data[7]];
  }
  for (size_t i = 0; i < size; ++i) {
    state = (state >> 8) ^ kTable[(state ^ data[i]) & 0xFF];
  }
  return state;
}

#if defined(__x86_64__)
inline bool HasInstruction() noexcept { return __builtin_cpu_supports("sse4.2"); }
inline uint64_t AddWord(uint64_t state, uint64_t word) noexcept {
  __asm__ volatile("crc32{q %1, %0| %0, %1}" : "+r"(state) : "r"(word));
  return state;
}
#elif defined(__AARCH64EL__)
inline bool HasInstruction() noexcept { return (::getauxval(AT_HWCAP) & HWCAP_CRC32) != 0; }
inline uint64_t AddWord(uint64_t state, uint64_t word) noexcept {
  __asm__ volatile(".arch_extension crc\ncrc32cx %w0, %w0, %x1" : "+r"(state) : "r"(word));
  return state;
}
#endif

#if defined(__x86_64__) || defined(__AARCH64EL__)
constexpr size_t kStreamBytes = 4096;

// The state after kStreamBytes more zero bytes. That is linear, so it is the sum of one constant for each bit.
inline uint64_t SkipStream(uint64_t state) noexcept {
  static const std::array<uint64_t, 32> kOfBit = [] {
    std::array<uint64_t, 32> states{};
    for (size_t bit = 0; bit < states.size(); ++bit) {
      states[bit] = uint64_t{1} << bit;
      for (size_t at = 0; at < kStreamBytes; at += 8) states[bit] = AddWord(states[bit], 0);
    }
    return states;
  }();
  uint64_t sum = 0;
  for (size_t bit = 0; bit < kOfBit.size(); ++bit) sum ^= kOfBit[bit] * ((state >> bit) & 1);
  return sum;
}

inline uint64_t WordAt(const unsigned char* data) noexcept {
  uint64_t word = 0;
  std::memcpy(&word, data, sizeof word);
  return word;
}

// The instruction takes three cycles and can start in each, so three independent streams keep it busy.
inline uint32_t Hardware(uint32_t state, const unsigned char* data, size_t size) noexcept {
  uint64_t first = state;
  for (; size >= 3 * kStreamBytes; size -= 3 * kStreamBytes, data += 3 * kStreamBytes) {
    uint64_t second = 0;
    uint64_t third = 0;
    for (size_t at = 0; at < kStreamBytes; at += 8) {
      first = AddWord(first, WordAt(data + at));
      second = AddWord(second, WordAt(data + kStreamBytes + at));
      third = AddWord(third, WordAt(data + 2 * kStreamBytes + at));
    }
    first = SkipStream(SkipStream(first) ^ second) ^ third;
  }
  for (; size >= 8; size -= 8, data += 8) first = AddWord(first, WordAt(data));
  return Portable(static_cast<uint32_t>(first), data, size);
}
#endif

}  // namespace crc32c_detail

// Of `bytes` behind what `crc` is the checksum of; 0 to begin with.
inline uint32_t Crc32c(std::span<const std::byte> bytes, uint32_t crc = 0) noexcept {
  const auto* data = reinterpret_cast<const unsigned char*>(bytes.data());
#if defined(__x86_64__) || defined(__AARCH64EL__)
  if (crc32c_detail::HasInstruction()) return ~crc32c_detail::Hardware(~crc, data, bytes.size());
#endif
  return ~crc32c_detail::Portable(~crc, data, bytes.size());
}

CHRONIK_SDK_END
