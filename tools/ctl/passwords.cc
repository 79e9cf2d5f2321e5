// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/passwords.h"

#include <format>

#include "kernel/security/crypto.h"
#include "kernel/security/password_hashes.h"
#include "kernel/security/scram.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/setup/authority.h"

namespace chronik::ctl {
namespace {

using metadata::ScramMechanism;

constexpr auto kScramMechanisms = {ScramMechanism::kSha256, ScramMechanism::kSha512};

// The answer of release 0.5.0 to a body with hashes.
bool TakesNoHashes(const Failure& failure) {
  return failure.code == kUsage && std::string_view(failure.what()).contains(R"("password": "...")");
}

}  // namespace

metadata::ChangeUser HashPassword(const std::string& name, const std::string& password) {
  metadata::ChangeUser user{name, {}};
  for (const ScramMechanism mechanism : kScramMechanisms)
    user.credentials[mechanism] =
        security::CredentialOfPassword(mechanism, password, SecretBytes(security::kSaltBytes));
  return user;
}

Json::Value PostPassword(const Globals& globals, const std::string& action, const std::string& name,
                         const std::string& password) {
  Json::Value body;
  body["name"] = name;
  for (const auto& [mechanism, credential] : HashPassword(name, password).credentials)
    body["hashes"].append(security::FormatHash(mechanism, *credential));
  try {
    return PostAdminJson(globals, "/v1/users/" + action, body);
  } catch (const Failure& failure) {
    if (!TakesNoHashes(failure)) throw;
  }
  // In a rolling upgrade, the password itself may go to the admin socket, or through TLS.
  if (globals.remote && !globals.client.tls()) {
    throw Failure(kFailed,
                  "this broker is of release 0.5.0 or older, and takes a password only in clear text; use a listener "
                  "with TLS, run the command on its machine, or choose an upgraded broker with --broker");
  }
  body.removeMember("hashes");
  body["password"] = password;
  return PostAdminJson(globals, "/v1/users/" + action, body);
}

StoredPasswords::StoredPasswords(const Globals& globals) : globals_(globals) {
  constexpr int kHttpOk = 200;
  constexpr int kHttpNotFound = 404;
  const AdminAnswer answer = AskAdmin(globals, "GET", "/v1/users/salts");
  if (answer.status == kHttpNotFound) return;
  if (answer.status != kHttpOk) ThrowRefused(answer);
  for (const Json::Value& user : answer.body["users"]) {
    for (const Json::Value& salt : user["salts"]) {
      const bool is_256 = salt["mechanism"].asString() == security::ScramName(ScramMechanism::kSha256);
      metadata::ScramCredential& credential =
          salts_[user["name"].asString()][is_256 ? ScramMechanism::kSha256 : ScramMechanism::kSha512];
      credential.salt = security::DecodeBase64(salt["salt"].asString()).value_or("");
      credential.iterations = salt["iterations"].asInt();
      if (credential.iterations < security::kMinScramIterations ||
          credential.iterations > security::kMaxScramIterations)
        throw Failure(kFailed, std::format("the broker names a hash with {} iterations", credential.iterations));
    }
  }
}

std::optional<bool> StoredPasswords::Matches(const std::string& name, const std::string& password) const {
  constexpr size_t kEscapedNameBytesMax = 6000;  // a request's head may have 8 KiB
  const auto salts = salts_.find(name);
  if (salts == salts_.end() || Escape(name).size() > kEscapedNameBytesMax) return std::nullopt;
  metadata::ClientState::Credentials hashes;
  for (const auto& [mechanism, stored] : salts->second)
    hashes[mechanism] = security::CredentialOfPassword(mechanism, password, stored.salt, stored.iterations);
  const AdminAnswer answer = AskAdmin(
      globals_, "GET", "/v1/users/compare?name=" + Escape(name) + "&digest=" + security::DigestOfHashes(hashes));
  if (!answer.body.isMember("same")) return std::nullopt;  // a bootstrap address may lead to a broker of 0.5.0
  return answer.body["same"].asBool();
}

}  // namespace chronik::ctl
