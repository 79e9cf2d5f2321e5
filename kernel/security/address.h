// SPDX-License-Identifier: Apache-2.0
// IP addresses in ACLs and quotas, whichever way they are spelled.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace chronik::security {

// The shortest form; an IPv4 address within an IPv6 one becomes IPv4. Empty if the text is no IP address.
std::optional<std::string> CanonicalAddress(std::string_view text);

// Whether the text is "*", an IP address, or a network such as "10.0.0.0/8".
bool IsHostPattern(std::string_view text);
bool HostCovers(std::string_view pattern, std::string_view address);

}  // namespace chronik::security
