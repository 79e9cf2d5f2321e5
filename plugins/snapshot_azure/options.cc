// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_azure/options.h"

#include <format>

#include <chronik/sdk/url.h>

#include "plugins/sink_common/access_token.h"
#include "plugins/sink_common/credential_inputs.h"

namespace chronik_snapshot_azure {
namespace {

namespace common = chronik_sink_common;

using chronik::sdk::Error;
using chronik::sdk::Host;

struct SourceOption {
  const char* key;
  std::string_view sources;
};

constexpr SourceOption kSourceOptions[] = {
    {"credentials_file", "shared_key or sas"}, {"client_id", "workload_identity or managed_identity"},
    {"tenant_id", "workload_identity"},        {"federated_token_file", "workload_identity"},
    {"authority_host", "workload_identity"},   {"instance_metadata_endpoint", "managed_identity"},
};

void ValidateName(const Host& host, const char* key, size_t size_max, const std::string& also_allowed,
                  const char* description) {
  const std::string name(host.GetString(key));
  const size_t invalid = name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789" + also_allowed);
  if (name.size() >= 3 && name.size() <= size_max && invalid == std::string::npos) return;
  // A pasted key, SAS or connection string has an equals sign.
  const std::string shown = name.find('=') == std::string::npos ? chronik::sdk::QuoteUrl(name) : "the value";
  throw Error(CHR_E_CONFIG, std::format("{}: {} must be 3 to {} {}", key, shown, size_max, description));
}

}  // namespace

void ValidateOptions(const Host& host) {
  ValidateName(host, "account", 24, "", "lower-case letters and digits");
  ValidateName(host, "container", 63, "-", "lower-case letters, digits and hyphens");
  if (!host.GetString("encryption_scope").empty()) {
    ValidateName(host, "encryption_scope", 63, "ABCDEFGHIJKLMNOPQRSTUVWXYZ-", "letters, digits and hyphens");
  }
  common::ValidatePrefix(host.GetString("prefix"));
  const std::string source(host.GetString("credentials"));
  for (const auto& [key, sources] : kSourceOptions) {
    if (host.GetString(key).empty() || sources.find(source) != std::string_view::npos) continue;
    throw Error(CHR_E_CONFIG, std::format("{}: applies only to {}, not to credentials = \"{}\"", key, sources, source));
  }
  if (host.GetString("endpoint").find(';') != std::string_view::npos) {
    throw Error(CHR_E_CONFIG, "endpoint: must be a URL, not a connection string");
  }
  for (const char* key : {"endpoint", "authority_host", "instance_metadata_endpoint"}) {
    if (const std::string url(host.GetString(key)); !url.empty()) chronik::sdk::CheckedServiceUrl(key, url);
  }
  if (UsesIdentity(host)) common::RequireSafeForTokens("endpoint", ServiceUrl(host));
  if (const std::string url(host.GetString("authority_host")); !url.empty()) {
    common::RequireSafeForTokens("authority_host", url);
  }
}

std::string ServiceUrl(const Host& host) {
  const std::string endpoint(host.GetString("endpoint"));
  if (!endpoint.empty()) return chronik::sdk::CheckedServiceUrl("endpoint", endpoint);
  return "https://" + std::string(host.GetString("account")) + ".blob.core.windows.net";
}

bool UsesIdentity(const Host& host) { return host.GetString("credentials").ends_with("_identity"); }

}  // namespace chronik_snapshot_azure
