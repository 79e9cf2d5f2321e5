// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/auth/plugin_authenticator.h"

#include <algorithm>
#include <format>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "kernel/security/auth/abi_text.h"

namespace chronik::auth {
namespace {

using IdentityCallback = Callback<Result<security::Identity>>;

constexpr uint64_t kLongestLifetimeMs = uint64_t{365} * 24 * 3600 * 1000;

uint32_t BitOf(security::Mechanism mechanism) {
  if (mechanism == security::Mechanism::kPlain) return CHR_SASL_PLAIN;
  return mechanism == security::Mechanism::kOAuthBearer ? CHR_SASL_OAUTHBEARER : 0;
}

Error ErrorOfPlugin(chr_status status, const std::string& message) {
  const bool denied = status == CHR_E_DENIED;
  return {denied ? ErrorCode::kUnauthorized : ErrorCode::kPlugin,
          (denied ? "the authenticator plugin denies it"
                  : std::format("the authenticator plugin fails with status {}", status)) +
              (message.empty() ? "" : ": " + message)};
}

Result<security::Identity> IdentityOf(const chr_identity* identity) {
  if (identity == nullptr || identity->struct_size < offsetof(chr_identity, message) + sizeof(chr_str))
    return ErrorOfPlugin(CHR_E_INVALID, "its result is malformed");
  if (identity->status != CHR_OK) return ErrorOfPlugin(identity->status, FromAbi(identity->message));
  security::Identity proven{FromAbi(identity->principal)};
  if (identity->lifetime_ms > 0)
    proven.lifetime = std::chrono::milliseconds(std::min(identity->lifetime_ms, kLongestLifetimeMs));
  if (!CHR_HAS(chr_identity, identity, group_count)) return proven;
  if (identity->groups == nullptr) return ErrorOfPlugin(CHR_E_INVALID, "its groups are NULL");
  std::vector<std::string> principals;
  for (const chr_str group : std::span(identity->groups, identity->group_count)) principals.push_back(FromAbi(group));
  Result<security::PrincipalGroups> groups = security::PrincipalGroups::Of(std::move(principals));
  if (!groups.ok()) return groups.error();
  proven.groups = *std::move(groups);
  return proven;
}

void OnIdentity(void* context, const chr_identity* identity) noexcept {
  const std::unique_ptr<IdentityCallback> done(static_cast<IdentityCallback*>(context));
  (*done)(IdentityOf(identity));
}

}  // namespace

bool PluginAuthenticator::Checks(security::Mechanism mechanism) const {
  return (table_.mechanisms & BitOf(mechanism)) != 0;
}

std::string PluginAuthenticator::Failure(Instant now) {
  constexpr std::chrono::seconds kUndecidedMax{10};
  const uint64_t decided = counts_->decided.load();
  if (std::exchange(seen_decided_, decided) != decided || !counts_->asked.load()) worked_at_ = now;
  return now - worked_at_ < kUndecidedMax ? "" : "fails or does not answer; the audit log has its messages";
}

void PluginAuthenticator::Check(const security::Credentials& credentials, IdentityCallback done) const {
  counts_->asked.store(true);
  done = [counts = counts_, answer = std::move(done)](Result<security::Identity> identity) mutable {
    if (identity.ok() || identity.error().code == ErrorCode::kUnauthorized) {
      ++counts->decided;
      counts->asked.store(false);
    }
    answer(std::move(identity));
  };
  const chr_credentials asked{sizeof(chr_credentials),   BitOf(credentials.mechanism), ToAbi(credentials.user),
                              ToAbi(credentials.secret), ToAbi(credentials.listener),  ToAbi(credentials.address)};
  auto* const pending = new IdentityCallback(std::move(done));  // OnIdentity owns it if the plugin accepts the call
  const chr_status status = table_.authenticate(self_, &asked, {OnIdentity, pending});
  if (status == CHR_PENDING) return;  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): the plugin has the pointer
  const std::unique_ptr<IdentityCallback> refused(pending);
  (*refused)(ErrorOfPlugin(status, ""));
}

}  // namespace chronik::auth
