// SPDX-License-Identifier: Apache-2.0
// Unaligned loads and stores: big-endian for the Kafka protocol, little-endian for our own files and messages.
#pragma once

#include <bit>
#include <concepts>
#include <cstdint>
#include <cstring>

namespace chronik {

static_assert(std::endian::native == std::endian::little, "chronik runs on little-endian machines only");

template <std::integral T>
T LoadLittle(const void* from) {
  T value;
  std::memcpy(&value, from, sizeof value);
  return value;
}

template <std::integral T>
void StoreLittle(void* to, T value) {
  std::memcpy(to, &value, sizeof value);
}

template <std::integral T>
T LoadBig(const void* from) {
  return std::byteswap(LoadLittle<T>(from));
}

template <std::integral T>
void StoreBig(void* to, T value) {
  StoreLittle(to, std::byteswap(value));
}

}  // namespace chronik
