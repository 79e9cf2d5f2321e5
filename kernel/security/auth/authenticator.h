// SPDX-License-Identifier: Apache-2.0
// Checks the passwords of PLAIN and the tokens of OAUTHBEARER away from the shards. A user that the cluster stores, and
// a token if there is a JWKS, are never passed to the plugin.
#pragma once

#include <atomic>
#include <string>
#include <utility>
#include <vector>

#include "kernel/security/auth/key_cache.h"
#include "kernel/security/auth/password_cache.h"
#include "kernel/security/auth/plugin_authenticator.h"
#include "kernel/security/jwt.h"
#include "kernel/security/sasl.h"

namespace chronik::auth {

class Authenticator final : public security::CredentialChecker {
 public:
  // Checks of passwords under way, and likewise of tokens. Beyond it clients are disconnected and try again, so that
  // strangers cannot queue work without end.
  static constexpr size_t kChecksMax = 1000;

  // Everything that it points to outlives the checks.
  struct Parts {
    std::vector<Executor*> shards;
    Executor* worker = nullptr;
    KeyCache* keys = nullptr;  // null: there is no JWKS
    security::TokenRules rules = {};
    const PluginAuthenticator* plugin = nullptr;  // may be null
    Executor* password_worker = nullptr;          // keeps slow hashes out of the way of tokens; null: `worker`
  };

  explicit Authenticator(Parts parts) : parts_(std::move(parts)) {}

  bool ChecksTokens() const { return parts_.keys != nullptr || PluginChecks(security::Mechanism::kOAuthBearer); }
  void Check(security::Credentials credentials, ShardId shard, Callback<Result<security::Identity>> done) override;

 private:
  using Done = Callback<Result<security::Identity>>;

  bool PluginChecks(security::Mechanism mechanism) const {
    return parts_.plugin != nullptr && parts_.plugin->Checks(mechanism);
  }
  Result<security::Identity> VerifyWithKeys(const std::string& token) const;
  void CheckToken(std::string token, Done done) const;

  const Parts parts_;
  PasswordCache passwords_;
  std::atomic<size_t> password_checks_{0};
  std::atomic<size_t> token_checks_{0};
};

}  // namespace chronik::auth
