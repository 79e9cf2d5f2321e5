// SPDX-License-Identifier: Apache-2.0
// Strings on their way to a plugin and back.
#pragma once

#include <chronik/abi.h>

#include <string>
#include <string_view>

namespace chronik::auth {

inline chr_str ToAbi(std::string_view text) { return {text.empty() ? "" : text.data(), text.size()}; }

inline std::string FromAbi(chr_str text) { return text.data != nullptr ? std::string(text.data, text.size) : ""; }

}  // namespace chronik::auth
