// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/password_hashes.h"

#include <format>
#include <sstream>
#include <utility>

#include "kernel/security/crypto.h"
#include "kernel/security/scram.h"

namespace chronik::security {

std::string FormatHash(metadata::ScramMechanism mechanism, const metadata::ScramCredential& credential) {
  return std::format("{} {} {} {} {}", ScramName(mechanism), credential.iterations, EncodeBase64(credential.salt),
                     EncodeBase64(credential.stored_key), EncodeBase64(credential.server_key));
}

bool AddHash(const std::string& text, metadata::ChangeUser& user) {
  using metadata::ScramMechanism;
  std::istringstream words(text);
  std::string name;
  metadata::ScramCredential credential;
  words >> name >> credential.iterations;
  for (std::string* const field : {&credential.salt, &credential.stored_key, &credential.server_key}) {
    std::string word;
    words >> word;
    *field = DecodeBase64(word).value_or("");
  }
  const auto mechanism = name == ScramName(ScramMechanism::kSha256) ? ScramMechanism::kSha256 : ScramMechanism::kSha512;
  const size_t key_bytes = ScramKeyBytes(mechanism);
  const bool valid = name == ScramName(mechanism) && credential.iterations >= kMinScramIterations &&
                     credential.iterations <= kMaxScramIterations && !credential.salt.empty() &&
                     credential.stored_key.size() == key_bytes && credential.server_key.size() == key_bytes;
  return valid && (words >> std::ws).eof() && user.credentials.emplace(mechanism, std::move(credential)).second;
}

std::string DigestOfHashes(const metadata::ClientState::Credentials& credentials) {
  std::string keys;
  for (const auto& [mechanism, credential] : credentials) keys += credential.stored_key;
  return EncodeBase64(Hash(Digest::kSha256, keys), Base64::kUrl);
}

}  // namespace chronik::security
