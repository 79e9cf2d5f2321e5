// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/credential_options.h"

#include <algorithm>
#include <format>
#include <vector>

#include "plugins/sink_common/credential_inputs.h"
#include "plugins/snapshot_s3/aws_provider.h"
#include "plugins/snapshot_s3/google_identity_provider.h"
#include "plugins/snapshot_s3/options.h"

namespace chronik_snapshot_s3 {
namespace {

using chronik::sdk::Host;

struct SourceOption {
  const char* key;
  std::string_view source;
};

constexpr SourceOption kSourceOptions[] = {
    {"access_key_env", "environment"},
    {"secret_key_env", "environment"},
    {"session_token_env", "environment"},
    {"credentials_file", "file"},
    {"profile", "file"},
    {"web_identity_token_file", "web_identity"},
    {"role_arn", "web_identity"},
    {"role_session_name", "web_identity"},
    {"sts_endpoint", "web_identity"},
    {"container_endpoint", "container"},
    {"instance_metadata_endpoint", "instance_role"},
    {"google_metadata_endpoint", "google_identity"},
};

bool IsLocalSource(std::string_view source) { return source == "environment" || source == "file"; }

// Returns the options that differ from their defaults although their source is not selected.
std::vector<SourceOption> UnusedOptions(const Host& host) {
  std::vector<SourceOption> unused;
  for (const SourceOption& option : kSourceOptions) {
    const auto* declared = std::ranges::find(kOptions, std::string_view(option.key), &chr_option::key);
    if (option.source != host.GetString("credentials") && host.GetString(option.key) != declared->dflt) {
      unused.push_back(option);
    }
  }
  return unused;
}

std::string UnusedOptionMessage(const Host& host, const SourceOption& option) {
  return std::format("{}: applies only to credentials = \"{}\", not \"{}\"", option.key, option.source,
                     host.GetString("credentials"));
}

}  // namespace

void ValidateCredentialOptions(const Host& host) {
  for (const SourceOption& option : UnusedOptions(host)) {
    if (IsLocalSource(option.source) && IsLocalSource(host.GetString("credentials"))) continue;
    throw chronik::sdk::Error(CHR_E_CONFIG, UnusedOptionMessage(host, option));
  }
  for (const char* key :
       {"sts_endpoint", "container_endpoint", "instance_metadata_endpoint", "google_metadata_endpoint"}) {
    if (const std::string_view url = host.GetString(key); !url.empty()) CheckedServiceUrl(key, std::string(url));
  }
  if (GoogleIdentityProvider::IsSelected(host)) GoogleIdentityProvider::Validate(host);
}

void WarnOfUnusedCredentialOptions(const Host& host) {
  for (const SourceOption& option : UnusedOptions(host)) host.Warn(UnusedOptionMessage(host, option));
}

std::unique_ptr<CredentialProvider> MakeCredentialProvider(const Host& host) {
  if (IsLocalSource(host.GetString("credentials"))) return nullptr;
  if (GoogleIdentityProvider::IsSelected(host)) return std::make_unique<GoogleIdentityProvider>(host);
  return std::make_unique<AwsProvider>(host);
}

}  // namespace chronik_snapshot_s3
