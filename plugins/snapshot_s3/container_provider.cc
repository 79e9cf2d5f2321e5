// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/container_provider.h"

#include <format>

#include <chronik/sdk/aws.h>

#include "plugins/sink_common/credential_inputs.h"
#include "plugins/sink_common/credential_request.h"
#include "plugins/sink_common/redaction.h"
#include "plugins/snapshot_s3/credential_document.h"

namespace chronik_snapshot_s3 {
namespace {

using chronik::sdk::Error;

constexpr const char* kRelativeUriVariable = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";
constexpr const char* kFullUriVariable = "AWS_CONTAINER_CREDENTIALS_FULL_URI";

std::string FullContainerUrl() {
  std::string full = EnvironmentVariable(kFullUriVariable);
  if (full.empty()) {
    throw Error(CHR_E_CONFIG, std::format("credentials = \"container\" needs the environment variable {} or {}",
                                          kRelativeUriVariable, kFullUriVariable));
  }
  if (const std::optional<Url> url = ParseUrl(full); !url || !IsAllowedContainerUrl(*url)) {
    throw Error(CHR_E_CONFIG,
                std::format("{}: {} must be https, or http to loopback or the ECS or EKS agent, without a user",
                            kFullUriVariable, QuoteUrl(full)));
  }
  return full;
}

std::string ContainerUrl(const chronik::sdk::Host& host) {
  const std::string endpoint(host.GetString("container_endpoint"));
  const std::string relative = EnvironmentVariable(kRelativeUriVariable);
  if (relative.empty() && endpoint.empty()) return FullContainerUrl();
  if (relative.empty()) {
    throw Error(CHR_E_CONFIG, std::string("container_endpoint needs the environment variable ") + kRelativeUriVariable);
  }
  // Any other first character would become part of the host name.
  if (!relative.starts_with('/')) throw Error(CHR_E_CONFIG, std::string(kRelativeUriVariable) + " must start with '/'");
  return (endpoint.empty() ? std::string("http://") + chronik::sdk::kAwsEcsAgent
                           : CheckedServiceUrl("container_endpoint", endpoint)) +
         relative;
}

// EKS rotates the token, so the file is read for every fetch.
std::string ContainerToken() {
  const std::string file = EnvironmentVariable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  return file.empty() ? EnvironmentVariable("AWS_CONTAINER_AUTHORIZATION_TOKEN") : ReadTokenFile(file);
}

}  // namespace

bool IsAllowedContainerUrl(const Url& url) {
  if (url.has_user_info) return false;
  return url.https || url.IsLoopback() || chronik::sdk::IsAwsContainerAgent(url.host);
}

TemporaryCredentials ContainerProvider::Fetch(const FetchLimits& limits) const {
  CredentialRequest request{.service = "container credentials", .url = ContainerUrl(host_), .token = ContainerToken()};
  if (!request.token.empty()) request.headers.push_back("Authorization: " + request.token);
  return ParseJsonCredentials(request.service, SendCredentialRequest(host_, request, limits));
}

}  // namespace chronik_snapshot_s3
