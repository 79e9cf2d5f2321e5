// SPDX-License-Identifier: Apache-2.0
// Hashes and HMAC. `algorithm` is for example EVP_sha256(). Strings hold bytes. Needs OpenSSL.
#pragma once

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <string>
#include <string_view>

#include <chronik/sdk/guard.h>

CHRONIK_SDK_BEGIN

// Throws Error if OpenSSL's configuration excludes the algorithm.
inline std::string Hash(const EVP_MD* algorithm, std::string_view data) {
  std::string digest(static_cast<size_t>(EVP_MD_get_size(algorithm)), '\0');
  auto* const out = reinterpret_cast<unsigned char*>(digest.data());
  if (EVP_Digest(data.data(), data.size(), out, nullptr, algorithm, nullptr) != 1)
    throw Error(CHR_E_INTERNAL, std::string("OpenSSL cannot compute ") + EVP_MD_get0_name(algorithm));
  return digest;
}

// Throws as Hash does.
inline std::string Hmac(const EVP_MD* algorithm, std::string_view key, std::string_view data) {
  std::string digest(static_cast<size_t>(EVP_MD_get_size(algorithm)), '\0');
  const char* const key_bytes = key.empty() ? "" : key.data();  // OpenSSL reads null as "no new key"
  if (HMAC(algorithm, key_bytes, static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(data.data()),
           data.size(), reinterpret_cast<unsigned char*>(digest.data()), nullptr) == nullptr)
    throw Error(CHR_E_INTERNAL, std::string("OpenSSL cannot compute HMAC-") + EVP_MD_get0_name(algorithm));
  return digest;
}

CHRONIK_SDK_END
