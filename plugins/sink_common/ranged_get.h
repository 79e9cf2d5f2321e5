// SPDX-License-Identifier: Apache-2.0
// Builds a GET of a byte range and interprets its response.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "plugins/sink_common/http_client.h"

namespace chronik_sink_common {

struct Range {
  size_t bytes;
  uint64_t object_bytes;
  std::string etag;
};

// `into` must not be empty. An `etag` restricts the request to that version of the object.
void RequestRange(uint64_t offset, std::span<std::byte> into, const std::string& etag, HttpRequest* request);

// `response` must have no RangeDefect. Throws Error(CHR_E_BUSY) that starts with `context` if it is of another version
// than `etag`.
Range ReceivedRange(const HttpResponse& response, const std::string& etag, const std::string& context);

}  // namespace chronik_sink_common
