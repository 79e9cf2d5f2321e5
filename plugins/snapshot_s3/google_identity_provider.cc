// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/google_identity_provider.h"

#include <format>

#include "plugins/sink_common/access_token.h"

namespace chronik_snapshot_s3 {
namespace {

std::string GoogleMetadataUrl(const chronik::sdk::Host& host) {
  const std::string configured(host.GetString("google_metadata_endpoint"));
  if (!configured.empty()) return CheckedServiceUrl("google_metadata_endpoint", configured);
  const std::string authority = EnvironmentVariable("GCE_METADATA_HOST");
  if (authority.empty()) return "http://metadata.google.internal";
  return CheckedServiceUrl("GCE_METADATA_HOST", "http://" + authority);
}

}  // namespace

void GoogleIdentityProvider::Validate(const chronik::sdk::Host& host) {
  chronik_sink_common::RequireSafeForTokens("endpoint", std::string(host.GetString("endpoint")));
  const auto reject = [&host](const char* key, const char* why) {
    throw chronik::sdk::Error(CHR_E_CONFIG, std::format("{}: \"{}\" {} with credentials = \"google_identity\"", key,
                                                        host.GetString(key), why));
  };
  // Cloud Storage honours x-amz headers only in requests with an AWS signature.
  if (host.GetString("checksum") == "crc32c") reject("checksum", "is not supported");
  if (host.GetString("encryption") == "aes256") reject("encryption", "is not supported");
  if (host.GetString("encryption") == "kms" && host.GetString("kms_key_id").empty()) {
    reject("encryption", "needs kms_key_id");
  }
  if (host.GetString("region") != "us-east-1") reject("region", "has no effect");
}

TemporaryCredentials GoogleIdentityProvider::Fetch(const FetchLimits& limits) const {
  const CredentialRequest request{
      .service = "Google metadata server",
      .url = GoogleMetadataUrl(host_) + "/computeMetadata/v1/instance/service-accounts/default/token",
      .headers = {"Metadata-Flavor: Google"}};
  return chronik_sink_common::FetchAccessToken(host_, request, limits);
}

}  // namespace chronik_snapshot_s3
