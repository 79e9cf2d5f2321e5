// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/signature.h"

#include <format>

#include <chronik/sdk/aws.h>

#include "plugins/sink_common/signing.h"

namespace chronik_snapshot_s3 {
namespace {

// Hashing the body would cost more CPU than the rest of an upload. TLS and the content checksum protect it.
constexpr const char* kUnsignedPayload = "UNSIGNED-PAYLOAD";

}  // namespace

void SignV4(const Credentials& credentials, const std::string& region, std::time_t now, HttpRequest* request) {
  const std::optional<Url> url = ParseUrl(request->url);
  if (!url) throw chronik::sdk::Error(CHR_E_CONFIG, "endpoint: '" + request->url + "' is not a valid URL");
  const chronik::sdk::AwsSigner signer(region, "s3", now);
  request->headers.push_back("Host: " + url->Authority());
  request->headers.push_back("x-amz-date: " + signer.time());
  request->headers.push_back(std::string("x-amz-content-sha256: ") + kUnsignedPayload);
  if (!credentials.session_token.empty()) {
    request->headers.push_back("x-amz-security-token: " + credentials.session_token);
  }

  std::string canonical = request->method + "\n" + url->path + "\n" + request->EncodedQuery() + "\n";
  std::string names;
  for (const auto& [name, value] : CanonicalHeaders(request->headers)) {
    canonical += name + ":" + value + "\n";
    names += (names.empty() ? "" : ";") + name;
  }
  canonical += "\n" + names + "\n" + kUnsignedPayload;

  request->headers.push_back(std::format(
      "Authorization: AWS4-HMAC-SHA256 Credential={}, SignedHeaders={}, Signature={}",
      signer.Credential(credentials.access_key), names, signer.Signature(credentials.secret_key, canonical)));
}

}  // namespace chronik_snapshot_s3
