// SPDX-License-Identifier: Apache-2.0
#include "tools/client/scram_client.h"

#include <algorithm>
#include <charconv>
#include <format>
#include <functional>
#include <utility>

namespace chronik::client {
namespace {

// The range that Kafka allows.
constexpr int32_t kIterationsMin = 4096;
constexpr int32_t kIterationsMax = 16384;

// Takes "x=value,". Empty if the next attribute is another.
std::string_view TakeScramAttribute(std::string_view& message, std::string_view prefix) {
  const std::string_view field = message.substr(0, message.find(','));
  message.remove_prefix(std::min(field.size() + 1, message.size()));
  return field.starts_with(prefix) ? field.substr(prefix.size()) : std::string_view();
}

}  // namespace

ScramClient::ScramClient(security::Digest digest, std::string_view user, std::string nonce)
    : digest_(digest), nonce_(std::move(nonce)), first_bare_("n=") {
  for (const char c : user) first_bare_ += c == ',' ? "=2C" : c == '=' ? "=3D" : std::string(1, c);
  first_bare_ += ",r=" + nonce_;
}

Result<std::string> ScramClient::Prove(std::string_view challenge, std::string_view password) {
  const std::string terminated = std::string(challenge) + ',';
  std::string_view rest = terminated;
  const std::string nonce(TakeScramAttribute(rest, "r="));
  const std::string salt = security::DecodeBase64(TakeScramAttribute(rest, "s=")).value_or("");
  const std::string count(TakeScramAttribute(rest, "i="));
  if (!nonce.starts_with(nonce_) || nonce == nonce_ || salt.empty())
    return Error{ErrorCode::kUnauthorized, "the broker's SCRAM challenge has a wrong nonce or no salt"};
  int32_t iterations = 0;
  const char* const end = count.data() + count.size();
  if (std::from_chars(count.data(), end, iterations).ptr != end || iterations < kIterationsMin ||
      iterations > kIterationsMax) {
    return Error{ErrorCode::kUnauthorized, std::format("the broker asks for '{}' SCRAM iterations, not {} to {}", count,
                                                       kIterationsMin, kIterationsMax)};
  }
  const std::string without_proof = "c=biws,r=" + nonce;  // "biws" is "n,," in Base64
  const std::string transcript = first_bare_ + ',' + terminated + without_proof;
  const std::string salted = security::Pbkdf2(digest_, password, salt, iterations);
  std::string proof = security::Hmac(digest_, salted, "Client Key");
  const std::string signature = security::Hmac(digest_, security::Hash(digest_, proof), transcript);
  std::ranges::transform(proof, signature, proof.begin(), std::bit_xor<char>());
  const std::string server_key = security::Hmac(digest_, salted, "Server Key");
  expected_last_ = "v=" + security::EncodeBase64(security::Hmac(digest_, server_key, transcript));
  return without_proof + ",p=" + security::EncodeBase64(proof);
}

bool ScramClient::Verifies(std::string_view last) const {
  return !expected_last_.empty() && security::SameSecret(last.substr(0, last.find(',')), expected_last_);
}

}  // namespace chronik::client
