// SPDX-License-Identifier: Apache-2.0
// Removes secrets from text that a server or libcurl wrote, before it goes into a message. Error responses echo parts
// of the request, tokens included.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace chronik_sink_common {

// Replaces with "[redacted]" each of `secrets`, plain or percent-encoded, any fragment of one that has at least 12
// characters, and the user and password of any URL. Keeps at most 1 KiB and replaces control characters with spaces.
std::string Redact(std::string_view text, const std::vector<std::string>& secrets);

}  // namespace chronik_sink_common
