// SPDX-License-Identifier: Apache-2.0
// Parses the TOML file of rules, which README.md describes.
#pragma once

#include <string>
#include <vector>

#include "plugins/policy_rules/rule.h"

namespace chronik_policy_rules {

// Throws std::runtime_error with the line of the first fault.
std::vector<Rule> ParseRules(const std::string& text);

}  // namespace chronik_policy_rules
