// SPDX-License-Identifier: Apache-2.0
// Tells text from other bytes.
#pragma once

#include <unistr.h>

#include <cstdint>
#include <string_view>

namespace chronik {

inline bool IsUtf8(std::string_view bytes) {
  return u8_check(reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size()) == nullptr;
}

}  // namespace chronik
