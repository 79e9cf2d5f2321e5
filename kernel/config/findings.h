// SPDX-License-Identifier: Apache-2.0
// The base of the checks that involve several keys.
#pragma once

#include <format>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "kernel/config/config.h"

namespace chronik::config {

using StringList = std::vector<std::string>;

// Reads keys, and collects lines about them. A key is absent if its value was refused or its plugin is not loaded.
struct Findings {
  template <class T>
  T Get(std::string_view name) const {
    const Entry* const entry = config.Find(name);
    const T* const value = entry != nullptr ? std::get_if<T>(&entry->value) : nullptr;
    return value != nullptr ? *value : T();
  }
  std::string Text(std::string_view name) const { return Get<std::string>(name); }
  bool HasPlugin(const std::string& kind) const {
    const std::string name = Text("plugins." + kind + ".plugin");
    return !name.empty() && name != "none";
  }
  // Tells an operator how to give a key a value, in a file and in a container.
  std::string Line(std::string_view name, std::string_view value) const {
    const Entry* const entry = config.Find(name);
    if (entry == nullptr) return "";
    const OptionSpec& spec = entry->spec;
    return std::format("{} = {} in [{}] ({})", spec.key, value, spec.section, spec.variable());
  }
  void Add(std::string_view name, const std::string& what) {
    if (const Entry* const entry = config.Find(name)) lines.push_back(ProblemText(entry->origin.where, name, what));
  }

  const Config& config;
  StringList lines = {};
};

}  // namespace chronik::config
