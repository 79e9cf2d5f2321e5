// SPDX-License-Identifier: Apache-2.0
// The variable-length integers of Protobuf and Avro: seven bits in each byte, the lowest first.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <chronik/sdk/version.h>

CHRONIK_SDK_BEGIN

// Removes a number from the front of `bytes`. Returns nothing if it is cut short or has more than ten bytes.
inline std::optional<uint64_t> TakeVarint(std::string_view& bytes) {
  constexpr size_t kBytesMax = 10;
  uint64_t number = 0;
  for (size_t i = 0; i < bytes.size() && i < kBytesMax; ++i) {
    const auto byte = static_cast<uint8_t>(bytes[i]);
    number |= uint64_t{byte & 0x7fU} << (7 * i);
    if (byte < 0x80) {
      bytes.remove_prefix(i + 1);
      return number;
    }
  }
  return std::nullopt;
}

inline void AppendVarint(uint64_t number, std::string& bytes) {
  for (; number >= 0x80; number >>= 7) bytes.push_back(static_cast<char>(number | 0x80));
  bytes.push_back(static_cast<char>(number));
}

// Zigzag encoding maps 0, -1, 1, -2 to 0, 1, 2, 3.
constexpr int64_t FromZigzag(uint64_t number) { return static_cast<int64_t>((number >> 1) ^ (0 - (number & 1))); }

CHRONIK_SDK_END
