// SPDX-License-Identifier: Apache-2.0
#include "plugins/metrics_prometheus/basic_auth.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <strings.h>

#include <stdexcept>

#include <chronik/sdk/secret_file.h>

namespace chronik_metrics_prometheus {
namespace {

std::string Base64(const std::string& bytes) {
  std::string text(4 * ((bytes.size() + 2) / 3) + 1, '\0');  // OpenSSL appends a NUL
  text.resize(static_cast<size_t>(EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                                                  reinterpret_cast<const unsigned char*>(bytes.data()),
                                                  static_cast<int>(bytes.size()))));
  return text;
}

}  // namespace

BasicAuth::BasicAuth(const std::string& username, const std::string& password_file) {
  const std::string password = chronik::sdk::ReadSecret("password_file", password_file);
  expected_ = DigestOf(Base64(username + ":" + password));
  with_mark_ = DigestOf(Base64(username + ":" + std::string(chronik::sdk::kByteOrderMark) + password));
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
