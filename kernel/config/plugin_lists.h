// SPDX-License-Identifier: Apache-2.0
// The lists of named plugin instances: [[stores]] and [[validators]]. The loader treats each instance as the section
// LIST.NAME.
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/config/store_options.h"

namespace chronik::config {

inline constexpr std::string_view kValidatorsSection = "validators";

// The keys of one validator: its own, then those of its plugin.
inline std::vector<OptionSpec> ValidatorOptions(const std::string& name, const std::vector<OptionSpec>& of_plugin) {
  const std::string section = std::string(kValidatorsSection) + '.' + name;
  std::vector<OptionSpec> options = {
      {section, "plugin", OptionType::kString, std::nullopt, "", {}, "A validator. Its keys stand beside this one."},
      {section, "sha256", OptionType::kString, "", "", {}, "As in `[plugins.log_store]`."},
  };
  options.back().may_be_empty = true;
  for (const OptionSpec& spec : of_plugin) options.emplace_back(spec).section = section;
  return options;
}

struct PluginList {
  std::string_view section;
  const char* noun;
  const char* kind;  // of its plugins
  std::vector<OptionSpec> (*options)(const std::string& name, const std::vector<OptionSpec>& of_plugin);
};

inline constexpr auto kPluginLists = std::to_array<PluginList>({
    {kStoresSection, "store", "log_store", &StoreOptions},
    {kValidatorsSection, "validator", "validator", &ValidatorOptions},
});

struct ListedInstance {
  std::string section() const { return std::string(list->section) + '.' + name; }
  friend bool operator==(const ListedInstance&, const ListedInstance&) = default;

  const PluginList* list;
  std::string name;
};

}  // namespace chronik::config
