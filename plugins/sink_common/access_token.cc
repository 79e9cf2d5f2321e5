// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/access_token.h"

#include <algorithm>
#include <format>

#include <chronik/sdk/url.h>

#include "plugins/sink_common/response_body.h"
#include "plugins/sink_common/service_response.h"

namespace chronik_sink_common {
namespace {

// Azure's metadata service writes numbers as strings. Returns 0 if there is no number.
uint64_t SecondsMemberNs(const Json::Value& object, const char* name) {
  const uint64_t seconds = object[name].isUInt64() ? object[name].asUInt64() : NumberOf(StringMember(object, name));
  return std::min<uint64_t>(seconds, UINT32_MAX) * 1'000'000'000;
}

}  // namespace

TemporaryCredentials FetchAccessToken(const chronik::sdk::Host& host, const CredentialRequest& request,
                                      const FetchLimits& limits) {
  const Json::Value root = ParseJsonObject(SendCredentialRequest(host, request, limits));
  const Credentials token{.session_token = StringMember(root, "access_token")};
  if (token.session_token.empty()) {
    throw chronik::sdk::Error(CHR_E_IO, request.service + ": the response is cut off or lacks access_token");
  }
  // The absolute time comes first, because a service that caches tokens may state their original lifetime.
  if (const uint64_t time = SecondsMemberNs(root, "expires_on")) return {token, time};
  if (const uint64_t lifetime = SecondsMemberNs(root, "expires_in")) return {token, host.WallNs() + lifetime};
  return {token, std::nullopt};
}

void RequireSafeForTokens(const std::string& name, const std::string& url) {
  const chronik::sdk::Url parsed = chronik::sdk::ParseUrl(url).value_or(chronik::sdk::Url());
  if (parsed.https || parsed.IsLoopback()) return;
  throw chronik::sdk::Error(CHR_E_CONFIG, std::format("{}: {} must be https, because it receives a token", name,
                                                      chronik::sdk::QuoteUrl(url)));
}

}  // namespace chronik_sink_common
