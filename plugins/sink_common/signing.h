// SPDX-License-Identifier: Apache-2.0
// The date and the canonical forms that request signatures are made of.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace chronik_sink_common {

// For example "Tue, 14 Nov 2023 22:13:20 GMT".
std::string HttpDateNow();

// Splits "Name: value" lines into lower-case names and values without surplus white space.
std::map<std::string, std::string> CanonicalHeaders(const std::vector<std::string>& headers);

}  // namespace chronik_sink_common
