// SPDX-License-Identifier: Apache-2.0
#include "plugins/metrics_prometheus/basic_auth.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <strings.h>

#include <stdexcept>

#include <chronik/sdk/base64.h>
#include <chronik/sdk/secret_file.h>

namespace chronik_metrics_prometheus {

BasicAuth::BasicAuth(const std::string& username, const std::string& password_file) {
  const std::string password = chronik::sdk::ReadSecret("password_file", password_file);
  expected_ = DigestOf(chronik::sdk::EncodeBase64(username + ":" + password));
  with_mark_ =
      DigestOf(chronik::sdk::EncodeBase64(username + ":" + std::string(chronik::sdk::kByteOrderMark) + password));
}

bool BasicAuth::Admits(std::string_view authorization) const {
  constexpr std::string_view kScheme = "Basic ";
  const size_t token = authorization.find_first_not_of(' ', kScheme.size());
  if (token == std::string_view::npos || ::strncasecmp(authorization.data(), kScheme.data(), kScheme.size()) != 0) {
    return false;
  }
  const Digest presented = DigestOf(authorization.substr(token));
  return CRYPTO_memcmp(presented.data(), expected_.data(), expected_.size()) == 0 ||
         CRYPTO_memcmp(presented.data(), with_mark_.data(), with_mark_.size()) == 0;
}

BasicAuth::Digest BasicAuth::DigestOf(std::string_view token) {
  Digest digest{};
  if (EVP_Digest(token.data(), token.size(), digest.data(), nullptr, EVP_sha256(), nullptr) != 1) {
    throw std::runtime_error("OpenSSL cannot compute SHA-256");
  }
  return digest;
}

}  // namespace chronik_metrics_prometheus
