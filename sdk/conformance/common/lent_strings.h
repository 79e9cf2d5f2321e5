// SPDX-License-Identifier: Apache-2.0
// Strings that a kit lends to a plugin for one call.
#pragma once

#include <algorithm>
#include <list>
#include <string>
#include <string_view>

#include <chronik/abi.h>

namespace chronik_conformance {

// A plugin that expects a NUL after a string, or reads the string after the call, sees other bytes.
class LentStrings {
 public:
  chr_str Lend(std::string_view text) {
    return {copies_.emplace_back(std::string(text) + "#beyond").data(), text.size()};
  }

  // Call it when the plugin's function has returned.
  void Overwrite() {
    for (std::string& copy : copies_) std::ranges::fill(copy, '#');
  }

 private:
  std::list<std::string> copies_;
};

}  // namespace chronik_conformance
