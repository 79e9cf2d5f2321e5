// SPDX-License-Identifier: Apache-2.0
// The server's side of SCRAM (RFC 5802, RFC 7677), and the stored form of passwords. As in Kafka, names and passwords
// are compared as bytes, without SASLprep.
#pragma once

#include <string>
#include <string_view>

#include "kernel/base/result.h"
#include "kernel/metadata/client_state.h"

namespace chronik::security {

inline constexpr int32_t kMinScramIterations = 4096;
inline constexpr int32_t kMaxScramIterations = 16384;
inline constexpr size_t kSaltBytes = 24;
inline constexpr size_t kMaxUserBytes = 32762;  // leaves room for "User:" in a principal

std::string_view ScramName(metadata::ScramMechanism mechanism);
// The size of a salted password.
size_t ScramKeyBytes(metadata::ScramMechanism mechanism);
metadata::ScramCredential CredentialOfSalted(metadata::ScramMechanism mechanism, std::string_view salted_password,
                                             std::string salt, int32_t iterations);

// These two take milliseconds.
metadata::ScramCredential CredentialOfPassword(metadata::ScramMechanism mechanism, std::string_view password,
                                               std::string salt, int32_t iterations = kMinScramIterations);
// Whether it is the password of one of the credentials. It takes about as long for an unknown user.
bool IsPassword(const metadata::ClientState::Credentials& stored, std::string_view password);

class ScramServer {
 public:
  // `nonce` is random text without a comma.
  ScramServer(metadata::ScramMechanism mechanism, std::string nonce)
      : mechanism_(mechanism), nonce_(std::move(nonce)) {}

  // Answers the client's first message. An unknown user gets a salt that `decoy_key` determines, and is refused only at
  // the end, so that a stranger cannot tell which users exist.
  Result<std::string> Challenge(std::string_view message, const metadata::ClientState& clients,
                                std::string_view decoy_key);
  // Answers the final message, if it proves that the client knows the password.
  Result<std::string> Verify(std::string_view message) const;

  bool challenged() const { return !transcript_.empty(); }
  const std::string& user() const { return user_; }

 private:
  metadata::ScramMechanism mechanism_;
  std::string nonce_;
  std::string client_nonce_;
  std::string header_;
  std::string user_;
  std::string transcript_;
  metadata::ScramCredential credential_;  // without keys for an unknown user
};

}  // namespace chronik::security
