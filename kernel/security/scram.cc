// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/scram.h"

#include <algorithm>
#include <format>
#include <utility>

#include "kernel/security/crypto.h"
#include "kernel/security/sasl.h"

namespace chronik::security {
namespace {

using metadata::ScramCredential;
using metadata::ScramMechanism;

Digest DigestOf(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha256 ? Digest::kSha256 : Digest::kSha512;
}

// Takes "x=value" and the comma behind it, if there is one.
std::optional<std::string_view> TakeAttribute(std::string_view& message, std::string_view prefix) {
  if (!message.starts_with(prefix)) return std::nullopt;
  message.remove_prefix(prefix.size());
  const auto value = TakeField(message, ',');
  return value ? *value : std::exchange(message, {});
}

}  // namespace

std::string_view ScramName(ScramMechanism mechanism) {
  return MechanismName(mechanism == ScramMechanism::kSha256 ? Mechanism::kScramSha256 : Mechanism::kScramSha512);
}

size_t ScramKeyBytes(ScramMechanism mechanism) { return SizeOf(DigestOf(mechanism)); }

ScramCredential CredentialOfSalted(ScramMechanism mechanism, std::string_view salted_password, std::string salt,
                                   int32_t iterations) {
  const Digest digest = DigestOf(mechanism);
  return {std::move(salt), iterations, Hash(digest, Hmac(digest, salted_password, "Client Key")),
          Hmac(digest, salted_password, "Server Key")};
}

ScramCredential CredentialOfPassword(ScramMechanism mechanism, std::string_view password, std::string salt,
                                     int32_t iterations) {
  const std::string salted = Pbkdf2(DigestOf(mechanism), password, salt, iterations);
  return CredentialOfSalted(mechanism, salted, std::move(salt), iterations);
}

bool IsPassword(const metadata::ClientState::Credentials& stored, std::string_view password) {
  bool matches = false;
  for (const ScramMechanism mechanism : {ScramMechanism::kSha256, ScramMechanism::kSha512}) {
    const auto found = stored.find(mechanism);
    const ScramCredential known =
        found != stored.end() ? found->second : ScramCredential{"-", kMinScramIterations, {}, {}};
    matches = matches || SameSecret(CredentialOfPassword(mechanism, password, known.salt, known.iterations).stored_key,
                                    known.stored_key);
  }
  return matches;
}

Result<std::string> ScramServer::Challenge(std::string_view message, const metadata::ClientState& clients,
                                           std::string_view decoy_key) {
  std::string_view bare = message;
  const Result<std::string> acts_as = TakeGs2Header(bare);
  if (!acts_as.ok()) return acts_as.error();
  std::string_view rest = bare;
  const auto user = UnescapeSaslName(TakeAttribute(rest, "n=").value_or(""));
  const std::string_view nonce = TakeAttribute(rest, "r=").value_or("");
  if (!user || user->empty() || nonce.empty()) return Refusal("the first message lacks a user name or a nonce");
  user_ = *user;
  if (!acts_as->empty() && *acts_as != user_) return Refusal("the authorization id differs from the user name");
  header_ = message.substr(0, message.size() - bare.size());
  client_nonce_ = nonce;
  const Digest digest = DigestOf(mechanism_);
  credential_ = {Hmac(digest, decoy_key, user_).substr(0, kSaltBytes), kMinScramIterations, {}, {}};
  if (const auto* const stored = clients.users.Find(user_); stored != nullptr && stored->contains(mechanism_))
    credential_ = stored->at(mechanism_);
  const std::string challenge =
      std::format("r={}{},s={},i={}", client_nonce_, nonce_, EncodeBase64(credential_.salt), credential_.iterations);
  transcript_ = std::string(bare) + ',' + challenge + ',';
  return challenge;
}

Result<std::string> ScramServer::Verify(std::string_view message) const {
  const size_t proof_at = message.rfind(",p=");
  if (proof_at == std::string_view::npos) return Refusal("the final message has no proof");
  std::string_view rest = message.substr(0, proof_at);
  const std::string transcript = transcript_ + std::string(rest);
  if (TakeAttribute(rest, "c=") != EncodeBase64(header_)) return Refusal("the channel binding has changed");
  // librdkafka before 2.6.1 repeats its own nonce in front.
  const auto nonce = TakeAttribute(rest, "r=");
  if (nonce != client_nonce_ + nonce_ && nonce != client_nonce_ + client_nonce_ + nonce_)
    return Refusal("the nonce is not that of this exchange");
  const Digest digest = DigestOf(mechanism_);
  std::string key = DecodeBase64(message.substr(proof_at + 3)).value_or("");
  if (key.size() != SizeOf(digest)) return Refusal("the proof is malformed");
  std::ranges::transform(key, Hmac(digest, credential_.stored_key, transcript), key.begin(), std::bit_xor<char>());
  if (!SameSecret(Hash(digest, key), credential_.stored_key))
    return Refusal(credential_.stored_key.empty() ? "there is no such user with this mechanism" : "wrong password");
  return "v=" + EncodeBase64(Hmac(digest, credential_.server_key, transcript));
}

}  // namespace chronik::security
