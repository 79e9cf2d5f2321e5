// SPDX-License-Identifier: Apache-2.0
// Base64 with the standard alphabet and padding (RFC 4648). Needs OpenSSL.
#pragma once

#include <openssl/evp.h>

#include <optional>
#include <string>
#include <string_view>

#include <chronik/sdk/version.h>

CHRONIK_SDK_BEGIN

inline std::string EncodeBase64(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4, '\0');  // OpenSSL's NUL replaces the string's own
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()), reinterpret_cast<const unsigned char*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  return text;
}

// Accepts only what EncodeBase64 writes.
inline std::optional<std::string> DecodeBase64(std::string_view text) {
  std::string bytes(text.size(), '\0');
  EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()), reinterpret_cast<const unsigned char*>(text.data()),
                  static_cast<int>(text.size()));
  bytes.resize(text.substr(0, text.find('=')).size() * 3 / 4);
  return EncodeBase64(bytes) == text ? std::optional(bytes) : std::nullopt;
}

CHRONIK_SDK_END
