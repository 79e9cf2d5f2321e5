// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/crypto.h"

#include <chronik/sdk/base64.h>
#include <chronik/sdk/digest.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <algorithm>

#include "kernel/base/invariant.h"

namespace chronik::security {
namespace {

const EVP_MD* AlgorithmOf(Digest digest) { return digest == Digest::kSha256 ? EVP_sha256() : EVP_sha512(); }

int LengthOf(std::string_view text) { return static_cast<int>(text.size()); }

}  // namespace

size_t SizeOf(Digest digest) { return static_cast<size_t>(EVP_MD_get_size(AlgorithmOf(digest))); }

std::string Hash(Digest digest, std::string_view data) { return sdk::Hash(AlgorithmOf(digest), data); }

std::string Hmac(Digest digest, std::string_view key, std::string_view data) {
  return sdk::Hmac(AlgorithmOf(digest), key, data);
}

std::string Pbkdf2(Digest digest, std::string_view password, std::string_view salt, int iterations) {
  std::string out(SizeOf(digest), '\0');
  CHRONIK_CHECK(PKCS5_PBKDF2_HMAC(password.data(), LengthOf(password), BytesOf(salt), LengthOf(salt), iterations,
                                  AlgorithmOf(digest), LengthOf(out), BufferOf(out)) == 1);
  return out;
}

bool SameSecret(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::string EncodeBase64(std::string_view bytes, Base64 form) {
  std::string text = sdk::EncodeBase64(bytes);
  if (form == Base64::kStandard) return text;
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  std::erase(text, '=');
  return text;
}

std::optional<std::string> DecodeBase64(std::string_view text, Base64 form) {
  std::string padded(text.substr(0, text.find('=')));
  std::ranges::replace(padded, '-', '+');
  std::ranges::replace(padded, '_', '/');
  padded.resize((padded.size() + 3) / 4 * 4, '=');
  const auto bytes = sdk::DecodeBase64(padded);
  return bytes && EncodeBase64(*bytes, form) == text ? bytes : std::nullopt;
}

}  // namespace chronik::security
