// SPDX-License-Identifier: Apache-2.0
#include "kernel/host/sha256.h"

#include <openssl/sha.h>
#include <boost/algorithm/hex.hpp>
#include "kernel/base/invariant.h"

namespace chronik::host {

std::string Sha256(std::string_view bytes) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  CHRONIK_CHECK(SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                       reinterpret_cast<unsigned char*>(digest.data())) != nullptr)
      << "OpenSSL has no SHA-256";
  return boost::algorithm::hex_lower(digest);
}

}  // namespace chronik::host
