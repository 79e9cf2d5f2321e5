// SPDX-License-Identifier: Apache-2.0
#include "kernel/base/printable.h"

#include <unistr.h>

#include <cstdint>

namespace chronik {
namespace {

bool IsHarmless(uint32_t code) {
  const bool control = code < 0x20 || (code >= 0x7f && code < 0xa0);
  const bool reorders = (code >= 0x202a && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
  return !control && !reorders;
}

// The length of the harmless character that `text` begins with; 0 if there is none.
size_t HarmlessLength(std::string_view text) {
  ucs4_t code = 0;
  const int length = u8_mbtoucr(&code, reinterpret_cast<const uint8_t*>(text.data()), text.size());
  return length > 0 && IsHarmless(code) ? static_cast<size_t>(length) : 0;
}

}  // namespace

std::string Printable(std::string_view bytes, std::string_view kept) {
  constexpr std::string_view kHex = "0123456789abcdef";
  std::string out;
  while (!bytes.empty()) {
    const size_t length = kept.find(bytes.front()) != kept.npos ? 1 : HarmlessLength(bytes);
    const auto byte = static_cast<uint8_t>(bytes.front());
    length == 0 ? out.append({'\\', 'x', kHex[byte >> 4], kHex[byte & 15]}) : out.append(bytes.substr(0, length));
    bytes.remove_prefix(length == 0 ? 1 : length);
  }
  return out;
}

}  // namespace chronik
