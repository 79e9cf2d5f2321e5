// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_azure/authorizer.h"

#include <chrono>
#include <format>

#include <chronik/sdk/base64.h>
#include <chronik/sdk/secret_file.h>

#include "plugins/sink_common/credential_inputs.h"
#include "plugins/snapshot_azure/identity_provider.h"
#include "plugins/snapshot_azure/options.h"
#include "plugins/snapshot_azure/sas.h"
#include "plugins/snapshot_azure/shared_key.h"

namespace chronik_snapshot_azure {
namespace {

namespace common = chronik_sink_common;

using chronik::sdk::Error;

constexpr const char* kKeyVariable = "AZURE_STORAGE_KEY";
constexpr const char* kSasVariable = "AZURE_STORAGE_SAS_TOKEN";

}  // namespace

Authorizer::Authorizer(const chronik::sdk::Host& host)
    : host_(host), source_(host.GetString("credentials")), file_(host.GetString("credentials_file")) {
  if (UsesIdentity(host)) tokens_.emplace(host, std::make_unique<IdentityProvider>(host));
}

Authorizer::Grant Authorizer::Authorize(common::HttpRequest* request, const std::stop_token& stop) {
  if (source_ == "shared_key") return AddSharedKey(request);
  request->proxy = chronik::sdk::ProxyUse::kForHttps;
  if (source_ == "sas") return AddSas(request);
  const common::Credentials token = tokens_->Get({stop, {}});
  request->headers.push_back("Authorization: Bearer " + token.session_token);
  return {token, "the access token of " + source_};
}

bool Authorizer::Invalidate(const Grant& rejected) {
  if (tokens_) tokens_->Invalidate(rejected.secrets);
  return tokens_.has_value();
}

Authorizer::Grant Authorizer::AddSharedKey(common::HttpRequest* request) const {
  const Grant grant{{.secret_key = LoadSecret(kKeyVariable)}, "the shared key in " + OriginOfSecret(kKeyVariable)};
  const std::optional<std::string> key = chronik::sdk::DecodeBase64(grant.secrets.secret_key);
  if (!key) throw Error(CHR_E_CONFIG, grant.description + " is not base64; use the account key alone");
  request->headers.push_back(SharedKeyHeader(std::string(host_.GetString("account")), *key, *request));
  return grant;
}

Authorizer::Grant Authorizer::AddSas(common::HttpRequest* request) const {
  std::string description = "the SAS in " + OriginOfSecret(kSasVariable);
  const std::optional<Sas> sas = ParseSas(LoadSecret(kSasVariable));
  if (!sas) throw Error(CHR_E_CONFIG, description + " is not a query string with the parameter sig");
  request->query.insert(sas->begin(), sas->end());
  // Azure has one code for wrong and for expired signatures. ISO 8601 times in UTC can be compared as text.
  const auto now = floor<std::chrono::seconds>(std::chrono::system_clock::now());
  if (sas->contains("se") && sas->at("se") < std::format("{:%FT%TZ}", now)) {
    description += ", which expired at " + sas->at("se");
  }
  return {{.session_token = sas->at("sig")}, description};
}

std::string Authorizer::LoadSecret(const char* variable) const {
  if (!file_.empty()) return chronik::sdk::ReadSecret("credentials_file", file_);
  // A Kubernetes secret that was made from a file often ends with a line break.
  const std::string value = common::RequiredSetting(host_, "credentials_file", variable);
  return value.substr(0, value.find_last_not_of(" \r\n") + 1);
}

}  // namespace chronik_snapshot_azure
