// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_azure/identity_provider.h"

#include <chronik/sdk/credential_inputs.h>
#include <chronik/sdk/curl_transfer.h>
#include <chronik/sdk/url.h>

#include "plugins/sink_common/access_token.h"
#include "plugins/sink_common/credential_inputs.h"

namespace chronik_snapshot_azure {
namespace {

namespace common = chronik_sink_common;

using chronik::sdk::Host;
using chronik::sdk::PercentEncode;

constexpr const char* kStorageResource = "https://storage.azure.com/";

std::string AuthorityUrl(const Host& host) {
  const std::string configured = common::OptionOrVariable(host, "authority_host", "AZURE_AUTHORITY_HOST");
  if (configured.empty()) return "https://login.microsoftonline.com";
  constexpr const char* kName = "authority_host or AZURE_AUTHORITY_HOST";
  common::RequireSafeForTokens(kName, configured);
  return chronik::sdk::CheckedServiceUrl(kName, configured);
}

common::CredentialRequest WorkloadIdentityRequest(const Host& host) {
  const std::string tenant = common::RequiredSetting(host, "tenant_id", "AZURE_TENANT_ID");
  const std::string client = common::RequiredSetting(host, "client_id", "AZURE_CLIENT_ID");
  // Kubernetes rotates the token, so the file is read for every fetch.
  const std::string token = chronik::sdk::ReadTokenFile(
      "the token file", common::RequiredSetting(host, "federated_token_file", "AZURE_FEDERATED_TOKEN_FILE"));
  return {.service = "workload identity",
          .method = "POST",
          .url = AuthorityUrl(host) + "/" + PercentEncode(tenant) + "/oauth2/v2.0/token",
          .headers = {"Content-Type: application/x-www-form-urlencoded"},
          .body = "grant_type=client_credentials&client_id=" + PercentEncode(client) +
                  "&scope=" + PercentEncode(kStorageResource) + ".default&client_assertion_type=" +
                  PercentEncode("urn:ietf:params:oauth:client-assertion-type:jwt-bearer") +
                  "&client_assertion=" + PercentEncode(token),
          .token = token};
}

common::CredentialRequest ManagedIdentityRequest(const Host& host) {
  const std::string configured(host.GetString("instance_metadata_endpoint"));
  std::string url = configured.empty() ? "http://169.254.169.254"
                                       : chronik::sdk::CheckedServiceUrl("instance_metadata_endpoint", configured);
  url += "/metadata/identity/oauth2/token?api-version=2018-02-01&resource=" + PercentEncode(kStorageResource);
  const std::string client = common::OptionOrVariable(host, "client_id", "AZURE_CLIENT_ID");
  if (!client.empty()) url += "&client_id=" + PercentEncode(client);
  return {.service = "managed identity", .url = url, .headers = {"Metadata: true"}, .is_azure_metadata = true};
}

}  // namespace

common::TemporaryCredentials IdentityProvider::Fetch(const common::FetchLimits& limits) const {
  const bool workload = host_.GetString("credentials") == "workload_identity";
  return common::FetchAccessToken(host_, workload ? WorkloadIdentityRequest(host_) : ManagedIdentityRequest(host_),
                                  limits);
}

}  // namespace chronik_snapshot_azure
