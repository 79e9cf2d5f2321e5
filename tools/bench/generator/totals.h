// SPDX-License-Identifier: Apache-2.0
// The batches, records and bytes that a load has moved.
#pragma once

#include <cstdint>

namespace chronik::generator {

struct Totals {
  int64_t batches = 0;
  int64_t messages = 0;
  int64_t bytes = 0;  // of whole record batches

  Totals& operator+=(const Totals& other) {
    batches += other.batches;
    messages += other.messages;
    bytes += other.bytes;
    return *this;
  }
};

}  // namespace chronik::generator
