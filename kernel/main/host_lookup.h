// SPDX-License-Identifier: Apache-2.0
// Looks up a host name with the system's resolver.
#pragma once

#include <optional>
#include <string>

namespace chronik::main {

// Blocks. Returns the address that Java would choose: the first one of IPv4, else the first one.
std::optional<std::string> LookUpHost(const std::string& host);

}  // namespace chronik::main
