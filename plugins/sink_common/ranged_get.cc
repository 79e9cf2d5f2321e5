// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/ranged_get.h"

#include <format>

#include "plugins/sink_common/response_body.h"

namespace chronik_sink_common {

void RequestRange(uint64_t offset, std::span<std::byte> into, const std::string& etag, HttpRequest* request) {
  request->headers.push_back(std::format("Range: bytes={}-{}", offset, offset + into.size() - 1));
  if (!etag.empty()) request->headers.push_back("If-Match: " + etag);
  request->into = into;
}

Range ReceivedRange(const HttpResponse& response, const std::string& etag, const std::string& context) {
  const std::string found_etag = response.Header("etag");
  // A server that ignores If-Match would otherwise let a reader mix two versions.
  if (!etag.empty() && !found_etag.empty() && found_etag != etag) {
    throw chronik::sdk::Error(CHR_E_BUSY, context + "the object was replaced during the read");
  }
  return {response.into_bytes, ParseContentRange(response.Header("content-range")).value().object_bytes, found_etag};
}

}  // namespace chronik_sink_common
