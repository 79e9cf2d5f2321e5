// SPDX-License-Identifier: Apache-2.0
// Checks the body of a 2xx response. S3 sends the status of a slow operation before it knows the result, and a body
// that ends with its connection can be cut off without any sign at the HTTP level.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "plugins/sink_common/http_client.h"

namespace chronik_sink_common {

struct ContentRange {
  uint64_t first = 0;
  uint64_t last = 0;  // inclusive
  uint64_t object_bytes = 0;
};

// Returns 0 unless `text` starts with a number.
uint64_t NumberOf(std::string_view text);

// Parses "bytes 0-9/100". Returns nullopt unless first <= last < object_bytes.
std::optional<ContentRange> ParseContentRange(std::string_view header);

// Returns the name of the root element, or an empty string if the text has none.
std::string_view RootElement(std::string_view xml);

// Returns the reason why `response` is not a range that starts at `offset`, or an empty string if it is one.
std::string RangeDefect(const HttpResponse& response, uint64_t offset);

// Returns the reason why `body` is not a complete result, or an empty string. An empty body is a defect if `required`.
// Text that is not XML passes: it does not come from S3, so a retry would not help, and the caller rejects it.
std::string DocumentDefect(std::string_view body, bool required);

}  // namespace chronik_sink_common
