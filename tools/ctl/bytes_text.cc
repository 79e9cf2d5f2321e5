// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/bytes_text.h"

#include <cstdint>

#include "kernel/security/crypto.h"

namespace chronik::ctl {
namespace {

// The length of the well-formed sequence at the start (RFC 3629: no surrogates, nothing overlong); 0: there is none.
size_t SequenceLength(std::string_view bytes) {
  const auto at = [&](size_t i) { return i < bytes.size() ? static_cast<uint8_t>(bytes[i]) : 0; };
  const auto tail = [&](size_t i) { return (at(i) & 0xc0) == 0x80; };
  const uint8_t first = at(0);
  if (first < 0x80) return 1;
  if (first >= 0xc2 && first <= 0xdf) return tail(1) ? 2 : 0;
  if ((first & 0xf0) == 0xe0) {
    const bool allowed = (first != 0xe0 || at(1) >= 0xa0) && (first != 0xed || at(1) <= 0x9f);
    return allowed && tail(1) && tail(2) ? 3 : 0;
  }
  if (first >= 0xf0 && first <= 0xf4) {
    const bool allowed = (first != 0xf0 || at(1) >= 0x90) && (first != 0xf4 || at(1) <= 0x8f);
    return allowed && tail(1) && tail(2) && tail(3) ? 4 : 0;
  }
  return 0;
}

}  // namespace

bool IsUtf8(std::string_view bytes) {
  while (!bytes.empty()) {
    const size_t length = SequenceLength(bytes);
    if (length == 0) return false;
    bytes.remove_prefix(length);
  }
  return true;
}

void PutBytes(Json::Value* out, const std::string& name, std::optional<std::string_view> bytes) {
  if (!bytes) {
    (*out)[name] = Json::Value();
  } else if (IsUtf8(*bytes)) {
    (*out)[name] = std::string(*bytes);
  } else {
    (*out)[name + "_base64"] = security::EncodeBase64(*bytes);
  }
}

}  // namespace chronik::ctl
