// SPDX-License-Identifier: Apache-2.0
// The client's side of SCRAM (RFC 5802), without I/O.
#pragma once

#include <string>
#include <string_view>

#include "kernel/base/result.h"
#include "kernel/security/crypto.h"

namespace chronik::client {

class ScramClient {
 public:
  // `nonce` is random text without a comma.
  ScramClient(security::Digest digest, std::string_view user, std::string nonce);

  std::string First() const { return "n,," + first_bare_; }
  // Returns the final message. Rejects iteration counts outside Kafka's range: too few make the proof easy to crack,
  // and too many make the client hang.
  Result<std::string> Prove(std::string_view challenge, std::string_view password);
  // Whether the server's final message proves that the server knows the credential.
  bool Verifies(std::string_view last) const;

 private:
  security::Digest digest_;
  std::string nonce_;
  std::string first_bare_;
  std::string expected_last_;
};

}  // namespace chronik::client
