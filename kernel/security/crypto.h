// SPDX-License-Identifier: Apache-2.0
// The hashes and encodings of SCRAM and JWT, on OpenSSL. Strings hold bytes.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace chronik::security {

enum class Digest { kSha256, kSha512 };

size_t SizeOf(Digest digest);
std::string Hash(Digest digest, std::string_view data);
std::string Hmac(Digest digest, std::string_view key, std::string_view data);
std::string Pbkdf2(Digest digest, std::string_view password, std::string_view salt, int iterations);

// Takes the same time wherever the two differ.
bool SameSecret(std::string_view a, std::string_view b);

// RFC 4648: the standard alphabet with padding, and the URL alphabet without. Decoding accepts only the canonical form.
enum class Base64 { kStandard, kUrl };
std::string EncodeBase64(std::string_view bytes, Base64 form = Base64::kStandard);
std::optional<std::string> DecodeBase64(std::string_view text, Base64 form = Base64::kStandard);

inline const unsigned char* BytesOf(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
inline unsigned char* BufferOf(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

}  // namespace chronik::security
