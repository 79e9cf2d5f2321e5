// SPDX-License-Identifier: Apache-2.0
#include "tools/client/token_endpoint.h"

#include <chronik/sdk/credential_inputs.h>
#include <chronik/sdk/tls_credentials.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <string_view>

namespace chronik::client {
namespace {

// Only the codes of RFC 6749 are shown, because an endpoint may echo the secret in any other text.
std::string OAuthErrorCode(const std::string& body) {
  constexpr auto kCodes =
      std::to_array<std::string_view>({"invalid_request", "invalid_client", "invalid_grant", "unauthorized_client",
                                       "unsupported_grant_type", "invalid_scope", "access_denied"});
  const std::string error = JsonField(body, "error");
  return std::ranges::count(kCodes, error) != 0 ? error : "";
}

void TrustOnly(sdk::CurlTransfer& curl, const OAuthSettings& settings) {
  std::string pem =
      sdk::ToPem(sdk::TlsObjects("https.ca.location", settings.ca_location, settings.ca_password).certificates());
  curl_blob blob{pem.data(), pem.size(), CURL_BLOB_COPY};
  curl.Set(CURLOPT_CAINFO_BLOB, &blob);
  curl.Set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
}

std::string FormField(const std::string& name, const std::string& value) {
  return value.empty() ? "" : "&" + name + "=" + sdk::PercentEncode(value);
}

// Returns the fields that the client's authentication adds to the form.
std::string AuthenticateClient(sdk::CurlTransfer& curl, const OAuthSettings& settings) {
  if (!settings.assertion_file.empty()) {  // RFC 7523
    return FormField("client_id", settings.client_id) +
           FormField("client_assertion",
                     sdk::ReadTokenFile("oauth.client.assertion.location", settings.assertion_file)) +
           FormField("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer");
  }
  const auto for_header = [&](const std::string& text) {
    return settings.encodes_header ? sdk::PercentEncode(text) : text;
  };
  curl.Set(CURLOPT_USERNAME, for_header(settings.client_id).c_str());
  curl.Set(CURLOPT_PASSWORD, for_header(settings.client_secret).c_str());
  return "";
}

}  // namespace

IssuedToken RequestAccessToken(const OAuthSettings& settings, const TokenLimits& limits) {
  constexpr std::chrono::seconds kAssumedLifetime{60};  // expires_in is optional
  constexpr std::chrono::seconds kLifetimeMax = std::chrono::hours(24);
  const std::string failure = "client '" + settings.client_id + "' got no token from the token endpoint";
  TokenRequest request(failure, settings.token_url, sdk::ProxyUse::kAlways, limits);
  request.Post("grant_type=client_credentials" + AuthenticateClient(request.curl(), settings) +
               FormField("scope", settings.scope) + FormField("audience", settings.audience));
  if (!settings.ca_location.empty()) TrustOnly(request.curl(), settings);
  const std::string body = request.Send(OAuthErrorCode, "; check https.ca.location");
  const std::string value = JsonField(body, "access_token");
  if (!IsBearerToken(value)) throw NoToken(failure + ": the response has no usable access_token");
  const std::chrono::seconds told(std::strtoll(JsonField(body, "expires_in").c_str(), nullptr, 10));
  return {value, told.count() > 0 ? std::min(told, kLifetimeMax) : kAssumedLifetime};
}

}  // namespace chronik::client
