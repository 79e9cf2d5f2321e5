// SPDX-License-Identifier: Apache-2.0
// The public keys of an identity provider (RFC 7517), and the signatures of RFC 7518 and RFC 8037. Only asymmetric
// algorithms exist here: "none" and HMAC never verify.
#pragma once

#include <openssl/types.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/result.h"

namespace chronik::security {

class KeySet {
 public:
  // Skips keys that are malformed, weak or not for signatures; none may be left. Keys that `former` has too are shared
  // with it, so a key lives for as long as it is published.
  static Result<KeySet> Parse(std::string_view jwks, const KeySet* former = nullptr);

  size_t size() const { return keys_.size(); }
  // Returns the key that signed. An empty `key_id` tries all keys. kNotFound: a newer set may have the key;
  // kUnauthorized: the signature is wrong.
  Result<std::weak_ptr<const void>> Verify(std::string_view algorithm, std::string_view key_id, std::string_view data,
                                           std::string_view signature) const;

 private:
  struct Key {
    std::string id;
    std::string kind;       // "RSA", or the curve
    std::string algorithm;  // empty: any of its kind
    std::shared_ptr<EVP_PKEY> key;
  };

  std::shared_ptr<EVP_PKEY> Shared(std::shared_ptr<EVP_PKEY> key) const;

  std::vector<Key> keys_;
};

}  // namespace chronik::security
