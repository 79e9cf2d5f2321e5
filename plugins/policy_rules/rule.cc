// SPDX-License-Identifier: Apache-2.0
#include "plugins/policy_rules/rule.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <set>
#include <sstream>

namespace chronik_policy_rules {
namespace {

using Violation = std::optional<std::string>;

std::optional<double> ParseNumber(std::string_view text) {
  double number = 0;
  if (text.starts_with('+')) text.remove_prefix(1);
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

// Decodes the negative values of retention, which would otherwise pass every maximum.
std::optional<double> AmountOf(const chr_topic_state& topic, std::string_view name) {
  const std::optional<double> number = ParseNumber(sdk::ConfigOf(topic, name).value_or(""));
  const bool local = name.starts_with("local.retention.");
  if (local && number == -2) return AmountOf(topic, name.substr(name.find('.') + 1));
  return number && *number < 0 && (local || name.starts_with("retention.")) ? kUnlimited : number;
}

std::set<std::string> ItemsOf(std::string list) {
  std::erase(list, ' ');
  std::set<std::string> items;
  std::istringstream stream(list);
  for (std::string item; std::getline(stream, item, ',');) items.insert(item);
  return items;
}

bool IsSameValue(const std::string& config, const std::string& a, const std::string& b) {
  if (config == "cleanup.policy") return ItemsOf(a) == ItemsOf(b);
  return a == b || (ParseNumber(a) && ParseNumber(a) == ParseNumber(b));
}

Violation CheckRange(const std::string& name, Range range, std::optional<double> before, double after) {
  const std::string found = ", not " + FormatNumber(after);
  if (after < std::min(range.min, before.value_or(range.min)))
    return name + " must be at least " + FormatNumber(range.min) + found;
  if (after > std::max(range.max, before.value_or(range.max)))
    return name + " must be at most " + FormatNumber(range.max) + found;
  return std::nullopt;
}

Violation CheckConfig(const ConfigRule& rule, const chr_topic_state* before, const chr_topic_state& after) {
  if (const auto amount = AmountOf(after, rule.name); amount && rule.values.empty())
    return CheckRange(rule.name, rule.range, before ? AmountOf(*before, rule.name) : std::nullopt, *amount);
  const auto value = sdk::ConfigOf(after, rule.name);
  if (before && sdk::ConfigOf(*before, rule.name) == value) return std::nullopt;
  if (!value) return "the rule names " + rule.name + ", which is not a topic config";
  std::string choices;
  for (const std::string& allowed : rule.values) {
    if (IsSameValue(rule.name, allowed, std::string(*value))) return std::nullopt;
    choices += (choices.empty() ? "'" : " or '") + allowed + "'";
  }
  return rule.name + " must be " + (choices.empty() ? "a number" : choices) + ", not '" + std::string(*value) + "'";
}

Violation CheckRule(const Rule& rule, const chr_topic_change& change) {
  using Topic = chr_topic_state;
  const auto count = [&change](const char* name, Range range, uint32_t Topic::* field, uint64_t others = 0) {
    const auto before = change.before ? std::optional<double>(others + change.before->*field) : std::nullopt;
    return CheckRange(name, range, before, static_cast<double>(others + change.after->*field));
  };
  if (!change.before && rule.name_pattern &&
      !RE2::FullMatch(std::string(sdk::ToView(change.after->name)), *rule.name_pattern))
    return "the name must match " + rule.name_pattern->pattern();
  if (auto found = count("partitions", rule.partitions, &Topic::partitions)) return found;
  if (auto found = count("replicas", {.min = rule.replicas.min}, &Topic::min_replicas)) return found;
  if (auto found = count("replicas", {.max = rule.replicas.max}, &Topic::max_replicas)) return found;
  for (const ConfigRule& config : rule.configs) {
    if (auto found = CheckConfig(config, change.before, *change.after)) return found;
  }
  if (rule.total_partitions.max == kUnlimited) return std::nullopt;
  return count("total_partitions", rule.total_partitions, &Topic::partitions,
               change.other_partitions(change.ctx, sdk::ToStr(rule.prefix)));
}

}  // namespace

std::string FormatNumber(double number) {
  if (number == kUnlimited) return "unlimited";
  std::array<char, 400> text{};  // fits any double without an exponent
  return {text.data(), std::to_chars(text.begin(), text.end(), number, std::chars_format::fixed).ptr};
}

sdk::PolicyVerdict ApplyRules(const std::vector<Rule>& rules, const chr_topic_change& change) {
  sdk::PolicyVerdict verdict;
  for (const Rule& rule : rules) {
    if (!change.after || !sdk::ToView(change.after->name).starts_with(rule.prefix)) continue;
    const Violation violation = CheckRule(rule, change);
    if (!violation) continue;
    const std::string text =
        "rule for " + (rule.prefix.empty() ? "all topics" : "prefix '" + rule.prefix + "'") + ": " + *violation;
    if (!rule.warns) return {CHR_POLICY_REFUSE, text};
    if (verdict.decision == CHR_POLICY_ALLOW) verdict = {CHR_POLICY_WARN, text};
  }
  return verdict;
}

}  // namespace chronik_policy_rules
