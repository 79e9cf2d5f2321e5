// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/jwt.h"

#include <algorithm>
#include <utility>

#include "kernel/security/crypto.h"
#include "kernel/security/json_object.h"
#include "kernel/security/token_groups.h"

namespace chronik::security {
namespace {

using FractionalSeconds = std::chrono::duration<double>;

constexpr std::chrono::hours kLongestLifetime{24 * 365};  // also keeps sums of times from overflowing

bool NamesAudience(const Json::Value& claim, const std::vector<std::string>& audiences) {
  const auto is_ours = [&](const Json::Value& one) {
    return one.isString() && std::ranges::count(audiences, one.asString()) != 0;
  };
  return claim.isArray() ? std::any_of(claim.begin(), claim.end(), is_ours) : is_ours(claim);
}

}  // namespace

Result<Identity> CheckClaims(std::string_view json, const TokenRules& rules, WallTime now) {
  const Json::Value claims = ParseJsonObject(json);
  if (!claims.isObject()) return Refusal("the token's claims are no JSON object");
  const std::string issuer = StringMember(claims, "iss");
  if (issuer.empty() || issuer != rules.issuer)
    return Refusal("the token's issuer '" + issuer + "' is not the configured one");
  if (!claims.isMember(rules.audience_claim))
    return Refusal("the token has no audience in the claim '" + rules.audience_claim +
                   "'; see security.oauth.audience_claim");
  if (!NamesAudience(claims[rules.audience_claim], rules.audiences))
    return Refusal("the token is for another audience");
  const auto until = [&](const char* claim) {
    return FractionalSeconds(claims[claim].asDouble()) - now.time_since_epoch();
  };
  if (!claims["exp"].isNumeric()) return Refusal("the token has no expiry");
  const FractionalSeconds left = until("exp") + rules.clock_skew;
  if (left <= FractionalSeconds(0)) return Refusal("the token has expired");
  if (claims.isMember("nbf") && (!claims["nbf"].isNumeric() || until("nbf") > rules.clock_skew))
    return Refusal("the token is not valid yet");
  const std::string name = StringMember(claims, rules.principal_claim);
  if (name.empty()) return Refusal("the token has no claim '" + rules.principal_claim + "'");
  Identity identity{"User:" + name,
                    std::chrono::duration_cast<Duration>(std::min<FractionalSeconds>(left, kLongestLifetime))};
  if (rules.groups_claim.empty()) return identity;
  Result<PrincipalGroups> groups = GroupsOfClaims(claims, rules.groups_claim, rules.groups_required);
  if (!groups.ok()) return Refusal(identity.principal + ": " + groups.error().message);
  identity.groups = *std::move(groups);
  return identity;
}

Result<Identity> VerifyToken(std::string_view token, const KeySet& keys, const TokenRules& rules, WallTime now) {
  std::string_view rest = token;
  const Json::Value header =
      ParseJsonObject(DecodeBase64(TakeField(rest, '.').value_or(""), Base64::kUrl).value_or(""));
  const auto claims = DecodeBase64(TakeField(rest, '.').value_or("."), Base64::kUrl);
  const auto signature = DecodeBase64(rest, Base64::kUrl);
  if (!header.isObject() || !claims || !signature) return Refusal("the token is no signed JWT");
  if (header.isMember("crit")) return Refusal("the token has a critical extension");
  const std::string_view signed_part = token.substr(0, token.size() - rest.size() - 1);
  const auto key = keys.Verify(StringMember(header, "alg"), StringMember(header, "kid"), signed_part, *signature);
  if (!key.ok()) return key.error();
  Result<Identity> identity = CheckClaims(*claims, rules, now);
  if (identity.ok()) identity->signing_key = *key;
  return identity;
}

}  // namespace chronik::security
