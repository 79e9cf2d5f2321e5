// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/client_security.h"

#include <algorithm>
#include <utility>

#include "kernel/config/listeners.h"
#include "kernel/main/host_lookup.h"
#include "kernel/main/users_file.h"
#include "kernel/security/auth/download.h"

namespace chronik::main {
namespace {

Result<api::ListenerLogins> LoginsOf(const config::Listener& listener, std::vector<security::Mechanism> offered) {
  const std::string owner = "broker.listeners." + listener.name;
  if (const std::vector<std::string> own = config::MechanismsOf(listener); !own.empty()) {
    std::erase_if(offered, [&own](auto one) { return std::ranges::count(own, security::MechanismName(one)) == 0; });
    if (offered.size() != own.size())
      return Error{ErrorCode::kConfig, owner + ".sasl_mechanisms: the node does not offer all of them"};
  }
  api::ListenerLogins logins{std::move(offered), {}};
  if (listener.plain_users_file.empty()) return logins;
  const auto users = ReadUsersFile(owner + ".plain_users_file", listener.plain_users_file);
  if (!users.ok()) return users.error();
  for (const metadata::ChangeUser& user : *users) {
    for (const auto& [mechanism, credential] : user.credentials)
      logins.plain_users[user.name][mechanism] = credential.value_or(metadata::ScramCredential());
  }
  return logins;
}

}  // namespace

Status ClientSecurity::Start(std::vector<Executor*> shards) {
  const config::SecuritySettings& security = settings_.security;
  const bool audited = security.authorization || !security.audit_log.empty();
  if (audited) audit_thread_ = std::make_unique<server::Shard>("audit");
  audit_ = std::make_unique<auth::AuditLog>(auth::AuditLog::Options{security.audit_log, audited},
                                            audited ? *audit_thread_ : control_, metrics_);
  CHRONIK_RETURN_IF_ERROR(audit_->CheckFile());
  services_.audit = audit_.get();
  if (security.authorization)
    services_.authorizer = &authorizer_.emplace(security.super_users, plugins_.policy ? &*plugins_.policy : nullptr,
                                                security.allow_everyone_if_no_acl_found);
  services_.hosts =
      &hosts_.emplace([this](Task task) { PostLookup(std::move(task)); },
                      [this](const std::string& host) { return stopping_ ? std::nullopt : LookUpHost(host); });
  services_.max_session_lifetime = security.max_session_lifetime;
  return std::ranges::any_of(settings_.broker.listeners, &config::Listener::sasl) ? StartSasl(std::move(shards))
                                                                                  : Status();
}

Status ClientSecurity::StartSasl(std::vector<Executor*> shards) {
  using enum security::Mechanism;
  const config::OAuthSettings& oauth = settings_.security.oauth;
  if (!oauth.jwks_url.empty()) {
    token_thread_ = std::make_unique<server::Shard>("tokens");
    jwks_thread_ = std::make_unique<server::Shard>("jwks");
    keys_ = std::make_unique<auth::KeyCache>(
        *jwks_thread_,
        [this, &oauth] { return auth::Download(oauth.jwks_url, oauth.ca_file, oauth.bearer_token_file, stopping_); },
        oauth.refresh_interval);
  }
  password_thread_ = std::make_unique<server::Shard>("sasl");
  authenticator_ = std::make_unique<auth::Authenticator>(
      auth::Authenticator::Parts{std::move(shards),
                                 token_thread_.get(),
                                 keys_.get(),
                                 {oauth.issuer, oauth.audience, oauth.principal_claim, oauth.clock_skew,
                                  oauth.groups_claim, oauth.groups_required, oauth.audience_claim},
                                 plugins_.authenticator ? &*plugins_.authenticator : nullptr,
                                 password_thread_.get()});
  services_.checker = authenticator_.get();
  const std::vector<std::string>& wanted = settings_.security.sasl_mechanisms;
  for (const security::Mechanism mechanism : {kPlain, kScramSha256, kScramSha512, kOAuthBearer}) {
    const bool listed = std::ranges::count(wanted, security::MechanismName(mechanism)) != 0;
    const bool possible = mechanism != kOAuthBearer || authenticator_->ChecksTokens();
    if (listed && !possible) {
      return Error{ErrorCode::kConfig,
                   "security.sasl_mechanisms: OAUTHBEARER needs security.oauth.jwks_url: the plugin checks no tokens"};
    }
    if (possible && (listed || wanted.empty())) services_.mechanisms.push_back(mechanism);
  }
  for (const config::Listener& listener : settings_.broker.listeners) {
    auto logins = LoginsOf(listener, services_.mechanisms);
    if (!logins.ok()) return logins.error();
    services_.listeners[listener.name] = *std::move(logins);
  }
  return {};
}

void ClientSecurity::PostLookup(Task task) {
  const std::scoped_lock lock(lookup_mutex_);
  if (stopping_) return;
  if (!lookup_thread_) lookup_thread_ = std::make_unique<server::Shard>("lookups");
  lookup_thread_->Post(std::move(task));
}

void ClientSecurity::StopChecks() {
  stopping_.store(true);
  if (const std::scoped_lock lock(lookup_mutex_); lookup_thread_) lookup_thread_->Stop();
  if (password_thread_) password_thread_->Stop();
  if (!keys_) return;
  token_thread_->Stop();  // first: it passes tokens on to the other
  keys_->Stop();
  jwks_thread_->Stop();
}

void ClientSecurity::StopAudit() {
  if (audit_thread_) audit_thread_->Stop();
}

}  // namespace chronik::main
