// SPDX-License-Identifier: Apache-2.0
// Timestamps for people.
#pragma once

#include <cstdint>
#include <string>

namespace chronik {

// "2001-09-09T01:46:40Z" for 1,000,000,000,000 ms since 1970.
std::string FormatUtc(int64_t milliseconds);

// "2001-09-09T01:46:40.000Z" for the same time.
std::string FormatUtcWithMillis(int64_t milliseconds);

}  // namespace chronik
