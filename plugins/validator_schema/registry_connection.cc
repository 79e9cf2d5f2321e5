// SPDX-License-Identifier: Apache-2.0
#include "registry_connection.h"

#include <format>

#include <chronik/sdk/secret_file.h>

#include "references.h"

namespace chronik_validator_schema {

Json Response::Take() {
  if (status != kHttpOk)
    throw std::runtime_error(
        std::format("HTTP status {}{}", status, status == kHttpUnauthorized ? ": the login is missing or wrong" : ""));
  RequireForm(body.is_structured());
  return std::move(body);
}

Json Response::TakeIfFound() {
  // The codes are for a subject, a version and a schema. A proxy's 404, or that of a wrong URL, has none of them.
  const Json& code = Member(body, "error_code");
  if (status == kHttpNotFound && (code == 40401 || code == 40402 || code == 40403)) return nullptr;
  return Take();
}

RegistryConnection::RegistryConnection(const RegistrySettings& settings, std::atomic<bool>& stopping)
    : stopping_(stopping), transfer_(settings.url) {
  sdk::HttpPolicy{.proxy = settings.use_proxy ? sdk::ProxyUse::kAlways : sdk::ProxyUse::kNever,
                  .timeout = std::chrono::duration_cast<std::chrono::milliseconds>(settings.timeout),
                  .interrupted = &stopping}
      .Apply(transfer_, settings.url);
  transfer_.Set(CURLOPT_PATH_AS_IS, 1L);  // a subject may be called ".."
  transfer_.CollectBody(&body_, 4 * kSchemaBytesMax);
  sdk::CurlTls(settings.tls).Apply(transfer_.get());
  if (!settings.token_file.empty()) {
    headers_.Add("Authorization: Bearer " + sdk::ReadSecret("token_file", settings.token_file));
    transfer_.Set(CURLOPT_HTTPHEADER, headers_.get());
  }
  if (settings.username.empty()) return;
  transfer_.Set(CURLOPT_USERNAME, settings.username.c_str());
  transfer_.Set(CURLOPT_PASSWORD, sdk::ReadSecret("password_file", settings.password_file).c_str());
}

Response RegistryConnection::Get(const std::string& url) {
  if (stopping_) throw std::runtime_error("the node is stopping");
  body_.clear();
  transfer_.Set(CURLOPT_URL, url.c_str());
  const CURLcode code = curl_easy_perform(transfer_.get());
  if (code == CURLE_WRITE_ERROR) throw std::runtime_error("a response is too large");
  if (code != CURLE_OK) throw std::runtime_error(transfer_.Explain(code));
  boost::system::error_code error;
  return {transfer_.status(), json::parse(body_, error)};
}

}  // namespace chronik_validator_schema
