// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/auth/authenticator.h"

namespace chronik::auth {
namespace {

Result<security::Identity> OutcomeOf(const security::Credentials& credentials, bool right_password) {
  if (right_password) return security::Identity{"User:" + credentials.user};
  return security::Refusal(credentials.stored.empty() ? "there is no such user" : "wrong password");
}

}  // namespace

void Authenticator::Check(security::Credentials credentials, ShardId shard, Done done) {
  Done on_shard = AnswerOn(*parts_.shards[shard.value], std::move(done));
  const bool token = credentials.mechanism == security::Mechanism::kOAuthBearer;
  if (const std::optional<bool> right = token ? std::nullopt : passwords_.Find(credentials))
    return on_shard(OutcomeOf(credentials, *right));
  std::atomic<size_t>& checks = token ? token_checks_ : password_checks_;
  Done answer = [&checks, on_shard = std::move(on_shard)](Result<security::Identity> identity) mutable {
    --checks;
    on_shard(std::move(identity));
  };
  if (++checks > kChecksMax) return answer(Error{ErrorCode::kOverloaded, "too many clients are authenticating"});
  const bool known_here = token ? parts_.keys != nullptr : !credentials.stored.empty();
  if (!known_here && PluginChecks(credentials.mechanism)) return parts_.plugin->Check(credentials, std::move(answer));
  if (token && !known_here) return answer(security::Refusal("nothing is configured to check tokens"));
  Executor& worker = token || parts_.password_worker == nullptr ? *parts_.worker : *parts_.password_worker;
  worker.Post([this, token, credentials = std::move(credentials), answer = std::move(answer)]() mutable {
    token ? CheckToken(std::move(credentials.secret), std::move(answer))
          : answer(OutcomeOf(credentials, passwords_.IsPassword(credentials)));
  });
}

Result<security::Identity> Authenticator::VerifyWithKeys(const std::string& token) const {
  const auto keys = parts_.keys->keys();
  if (!keys) return Error{ErrorCode::kNotFound, "the JWKS has not been read yet"};
  return security::VerifyToken(token, *keys, parts_.rules, parts_.worker->WallNow());
}

// A key that is still unknown after a refresh stays kNotFound, so the client tries again: the provider may have
// published it a moment ago.
void Authenticator::CheckToken(std::string token, Done done) const {
  Result<security::Identity> identity = VerifyWithKeys(token);
  if (identity.ok() || identity.error().code != ErrorCode::kNotFound) return done(std::move(identity));
  parts_.keys->OnUnknownKey(
      [this, token = std::move(token), done = std::move(done)]() mutable { done(VerifyWithKeys(token)); });
}

}  // namespace chronik::auth
