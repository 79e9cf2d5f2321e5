// SPDX-License-Identifier: Apache-2.0
#include "kernel/base/printable.h"

#include <array>
#include <cstdint>

namespace chronik {
namespace {

bool IsHarmless(uint32_t code) {
  const bool control = code < 0x20 || (code >= 0x7f && code < 0xa0);
  const bool reorders = (code >= 0x202a && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
  const bool surrogate = code >= 0xd800 && code < 0xe000;
  return !control && !reorders && !surrogate && code <= 0x10ffff;
}

// The length of the harmless character that `text` begins with; 0 if there is none.
size_t HarmlessLength(std::string_view text) {
  constexpr std::array<uint32_t, 5> kLeastCode = {0, 0, 0x80, 0x800, 0x10000};  // by length: no overlong forms
  const auto lead = static_cast<uint8_t>(text.front());
  const size_t length = lead < 0x80 ? 1 : lead < 0xc0 ? 0 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : lead < 0xf8 ? 4 : 0;
  if (length == 0 || length > text.size()) return 0;
  uint32_t code = length == 1 ? lead : lead & (0x7fU >> length);
  for (size_t i = 1; i < length; ++i) {
    const auto next = static_cast<uint8_t>(text[i]);
    if ((next & 0xc0) != 0x80) return 0;
    code = code << 6 | (next & 0x3fU);
  }
  return code >= kLeastCode[length] && IsHarmless(code) ? length : 0;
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
