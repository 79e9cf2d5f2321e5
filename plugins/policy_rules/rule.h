// SPDX-License-Identifier: Apache-2.0
// A rule for the topics with one prefix.
#pragma once

#include <chronik/sdk/topic_policy.h>
#include <re2/re2.h>

#include <limits>
#include <memory>
#include <string>
#include <vector>

namespace chronik_policy_rules {

namespace sdk = chronik::sdk;

inline constexpr double kUnlimited = std::numeric_limits<double>::infinity();

struct Range {
  double min = -kUnlimited;
  double max = kUnlimited;
};

struct ConfigRule {
  std::string name;
  std::vector<std::string> values;  // empty: the range applies
  Range range;
};

struct Rule {
  std::string prefix;
  bool warns = false;
  std::unique_ptr<RE2> name_pattern;
  Range partitions;
  Range replicas;
  Range total_partitions;
  std::vector<ConfigRule> configs;
};

std::string FormatNumber(double number);

// Only the violations that the change adds or worsens count. A refusal takes precedence over a warning.
sdk::PolicyVerdict ApplyRules(const std::vector<Rule>& rules, const chr_topic_change& change);

}  // namespace chronik_policy_rules
