// SPDX-License-Identifier: Apache-2.0
// The variable-length integers inside records: base 128, least significant group first, zigzag for the sign (as
// Protocol Buffers' sint32 and sint64).
#pragma once

#include <cstdint>
#include <vector>

#include "kernel/base/bytes.h"

namespace chronik::records {

inline constexpr size_t kVarlongBytesMax = 10;

// Takes one value from the front of `*rest`. False if it is cut short or does not fit 64 bits. (Not an optional: gcc
// keeps those on the stack, and each record has six.)
[[gnu::always_inline]] inline bool TakeVarlong(ByteView* rest, int64_t* out) {
  const uint8_t* const begin = rest->data();
  const size_t size = rest->size();
  uint64_t raw = 0;
  size_t taken = 0;
  // Most have one byte or two, and as many in each record of a batch: with branches that it foresees, the processor
  // begins with the next field before this one is read.
  if (size >= 1 && begin[0] < 0x80) [[likely]] {
    raw = begin[0];
    taken = 1;
  } else if (size >= 2 && begin[1] < 0x80) [[likely]] {
    raw = (begin[0] & 0x7fu) | uint64_t{begin[1]} << 7;
    taken = 2;
  } else {
    for (size_t i = 0; taken == 0; ++i) {
      if (i == size || i == 10 || (i == 9 && begin[i] > 1)) return false;
      raw |= uint64_t{begin[i] & 0x7fu} << (7 * i);
      if (begin[i] < 0x80) taken = i + 1;
    }
  }
  *rest = rest->subspan(taken);
  *out = static_cast<int64_t>((raw >> 1) ^ (~(raw & 1) + 1));
  return true;
}

// As TakeVarlong, for what must fit 32 bits.
[[gnu::always_inline]] inline bool TakeVarint(ByteView* rest, int32_t* out) {
  int64_t value = 0;
  if (!TakeVarlong(rest, &value)) return false;
  *out = static_cast<int32_t>(value);
  return *out == value;
}

inline void PutVarlong(std::vector<uint8_t>* out, int64_t value) {
  uint64_t raw = (static_cast<uint64_t>(value) << 1) ^ static_cast<uint64_t>(value >> 63);
  while (raw >= 0x80) {
    out->push_back(static_cast<uint8_t>(raw | 0x80));
    raw >>= 7;
  }
  out->push_back(static_cast<uint8_t>(raw));
}

}  // namespace chronik::records
