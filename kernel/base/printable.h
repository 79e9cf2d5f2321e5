// SPDX-License-Identifier: Apache-2.0
// Makes a client's bytes safe to show in a terminal, a page or a label.
#pragma once

#include <string>
#include <string_view>

namespace chronik {

// Returns valid UTF-8. Control characters, the characters that reorder text, and bytes that are not UTF-8 become \xNN.
// The characters in `kept` stay.
std::string Printable(std::string_view bytes, std::string_view kept = "");

}  // namespace chronik
