// SPDX-License-Identifier: Apache-2.0
// Strings on their way into and out of a plugin.
#pragma once

#include <chronik/plugin.h>

#include <cstring>
#include <string>
#include <string_view>

#include "kernel/base/printable.h"

namespace chronik::host {

// `data` is never null, which some interfaces take for an absent value.
inline chr_str ToAbi(std::string_view text) { return {text.empty() ? "" : text.data(), text.size()}; }

// An error for a plugin to fill in.
struct AbiError : chr_error {
  AbiError() : chr_error{} { struct_size = sizeof(chr_error); }
  std::string text() const {
    return message[0] == '\0' ? "the plugin gives no reason" : Printable({message, ::strnlen(message, sizeof message)});
  }
};

}  // namespace chronik::host
