// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_azure/shared_key.h"

#include <format>

#include <chronik/sdk/base64.h>
#include <chronik/sdk/digest.h>
#include <chronik/sdk/url.h>

#include "plugins/sink_common/signing.h"

namespace chronik_snapshot_azure {

std::string SharedKeyHeader(const std::string& account, const std::string& key,
                            const chronik_sink_common::HttpRequest& request) {
  auto headers = chronik_sink_common::CanonicalHeaders(request.headers);
  if (!request.body.empty()) headers["content-length"] = std::to_string(request.body.size());
  std::string text = request.method + "\n";
  for (const char* name : {"content-encoding", "content-language", "content-length", "content-md5", "content-type",
                           "date", "if-modified-since", "if-match", "if-none-match", "if-unmodified-since", "range"}) {
    text += headers[name] + "\n";
  }
  for (const auto& [name, value] : headers) {
    if (name.starts_with("x-ms-")) text += name + ":" + value + "\n";
  }
  text += "/" + account + chronik::sdk::ParseUrl(request.url).value().path;
  for (const auto& [name, value] : request.query) text += "\n" + name + ":" + value;
  return std::format("Authorization: SharedKey {}:{}", account,
                     chronik::sdk::EncodeBase64(chronik::sdk::Hmac(EVP_sha256(), key, text)));
}

}  // namespace chronik_snapshot_azure
