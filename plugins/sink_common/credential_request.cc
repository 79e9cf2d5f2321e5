// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/credential_request.h"

#include <format>

#include "plugins/sink_common/http_client.h"
#include "plugins/sink_common/redaction.h"
#include "plugins/sink_common/retrier.h"
#include "plugins/sink_common/service_response.h"

namespace chronik_sink_common {
namespace {

using chronik::sdk::Error;

chr_status StatusOfServiceError(const HttpResponse& response, const std::string& code) {
  if (code == "Throttling") return CHR_E_TIMEOUT;
  if (const auto status = TransientStatus(response, chronik::sdk::ServerErrors::kAll)) return *status;
  // STS reports with 400 that it cannot reach the identity provider.
  if (code == "IDPCommunicationError") return CHR_E_IO;
  return response.status == 400 || response.status == 401 || response.status == 403 ? CHR_E_DENIED : CHR_E_CONFIG;
}

// Google's metadata server explains a missing role in plain text. Only a request without a secret cannot be echoed.
ServiceError ErrorOf(const CredentialRequest& request, const HttpResponse& response) {
  const bool plain = request.token.empty() && response.Header("content-type").starts_with("text/plain");
  return plain ? ServiceError{"", response.text.substr(0, response.text.find('\n'))} : ParseServiceError(response.text);
}

}  // namespace

std::string SendCredentialRequest(const chronik::sdk::Host& host, const CredentialRequest& request,
                                  const FetchLimits& limits) {
  const HttpClient::Settings settings = HttpClient::SettingsOf(host);
  const HttpRequest http{.method = request.method,
                         .url = request.url,
                         .query = {},
                         .headers = request.headers,
                         .body = std::as_bytes(std::span(request.body)),
                         .into = {},
                         .proxy = chronik::sdk::ProxyUse::kForHttps};
  const auto timeout = limits.timeout.count() > 0 ? limits.timeout : settings.connect_timeout + settings.stall_timeout;
  HttpResponse response = HttpClient(settings).Do(http, limits.stop, timeout);
  if (response.status == 200) return std::move(response.text);
  const std::string prefix = request.service + ": ";
  if (response.status == 0) {
    throw Error(response.timed_out ? CHR_E_TIMEOUT : CHR_E_IO, prefix + Redact(response.failure, {request.token}));
  }
  const ServiceError error = ErrorOf(request, response);
  const std::string detail =
      (error.code.empty() ? "" : " " + error.code) + (error.message.empty() ? "" : ": " + error.message);
  const std::string text = std::format("{}HTTP {}{}", prefix, response.status, Redact(detail, {request.token}));
  if (request.is_azure_metadata && (response.status == 404 || response.status == 410)) throw ServiceUpdating(text);
  throw Error(StatusOfServiceError(response, error.code), text);
}

}  // namespace chronik_sink_common
