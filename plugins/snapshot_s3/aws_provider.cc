// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/aws_provider.h"

#include <format>

#include "plugins/sink_common/service_response.h"

namespace chronik_snapshot_s3 {
namespace {

namespace sdk = chronik::sdk;

using chronik_sink_common::RequiredSetting;

// Returns an empty string if the option is not set.
std::string EndpointOption(const sdk::Host& host, const char* key) {
  const std::string url(host.GetString(key));
  return url.empty() ? url : CheckedServiceUrl(key, url);
}

std::string ContainerUrl(const sdk::Host& host) {
  if (const std::string agent = EndpointOption(host, "container_endpoint"); !agent.empty()) {
    if (!EnvironmentVariable(sdk::kAwsRelativeUriVariable).empty()) return sdk::AwsContainerUrl(agent);
    throw sdk::Error(CHR_E_CONFIG,
                     std::format("container_endpoint needs the environment variable {}", sdk::kAwsRelativeUriVariable));
  }
  if (std::string url = sdk::AwsContainerUrl(); !url.empty()) return url;
  throw sdk::Error(CHR_E_CONFIG, std::format("credentials = \"container\" needs the environment variable {} or {}",
                                             sdk::kAwsRelativeUriVariable, sdk::kAwsFullUriVariable));
}

sdk::AwsCredentials FromSelectedSource(const sdk::Host& host, const sdk::AwsServices& services) {
  const std::string_view source = host.GetString("credentials");
  if (source == "container") return services.FromContainer(ContainerUrl(host));
  if (source == "instance_role") {
    const std::string endpoint = EndpointOption(host, "instance_metadata_endpoint");
    return services.FromInstanceRole(endpoint.empty() ? sdk::AwsInstanceMetadataEndpoint() : endpoint);
  }
  const std::string role = RequiredSetting(host, "role_arn", "AWS_ROLE_ARN");
  // Kubernetes rotates the token, so the file is read for every fetch.
  const std::string token = sdk::ReadTokenFile(
      "the token file", RequiredSetting(host, "web_identity_token_file", "AWS_WEB_IDENTITY_TOKEN_FILE"));
  const std::string endpoint = EndpointOption(host, "sts_endpoint");
  return services.FromWebIdentity(
      endpoint.empty() ? sdk::AwsStsEndpoint(std::string(host.GetString("region"))) : endpoint, role,
      OptionOrVariable(host, "role_session_name", "AWS_ROLE_SESSION_NAME"), token);
}

}  // namespace

TemporaryCredentials AwsProvider::Fetch(const FetchLimits& limits) const {
  const auto send = [&](const sdk::AwsRequest& request) {
    const auto& [service, method, url, headers, body, token] = request;
    return SendCredentialRequest(host_, {service, method, url, headers, body, token}, limits);
  };
  const auto [keys, expires_ns] = FromSelectedSource(host_, {send, DocumentField});
  return {{keys.access_key, keys.secret_key, keys.session_token}, expires_ns};
}

std::string DocumentField(const std::string& body, const char* name) {
  const Json::Value root = chronik_sink_common::ParseJsonObject(body);
  return root.empty() ? ElementText(body, name) : chronik_sink_common::StringMember(root, name);
}

}  // namespace chronik_snapshot_s3
