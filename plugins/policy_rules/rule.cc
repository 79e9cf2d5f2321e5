// SPDX-License-Identifier: Apache-2.0
#include "plugins/policy_rules/rule.h"

#include <fnmatch.h>

#include <algorithm>
#include <format>
#include <optional>

namespace chronik_policy_rules {
namespace {

using Violation = std::optional<std::string>;

Violation CheckRange(const std::string& name, Range range, std::optional<double> before, double after) {
  const std::string found = ", not " + FormatNumber(after);
  if (after < std::min(range.min, before.value_or(range.min)))
    return std::format("{} must be at least {}{}", name, FormatNumber(range.min), found);
  if (after > std::max(range.max, before.value_or(range.max)))
    return std::format("{} must be at most {}{}", name, FormatNumber(range.max), found);
  return std::nullopt;
}

Violation CheckValue(const ConfigRule& rule, const std::optional<EffectiveValue>& before, const EffectiveValue& after) {
  if (after.amount && rule.values.empty())
    return CheckRange(rule.name, rule.range, before ? before->amount : std::nullopt, *after.amount);
  const std::string value = Canonical(rule.type, after.text);
  if (before && Canonical(rule.type, before->text) == value) return std::nullopt;
  std::string choices;
  for (const std::string& allowed : rule.values) {
    if (Canonical(rule.type, allowed) == value) return std::nullopt;
    choices += (choices.empty() ? "'" : " or '") + allowed + "'";
  }
  return std::format("{} must be {}, not '{}'", rule.name, choices.empty() ? "a number" : choices, after.text);
}

Violation CheckConfig(const ConfigRule& rule, const chr_topic_change& change) {
  const auto after = EffectiveValueOf(*change.after, rule.name);
  if (!after && change.before) return std::nullopt;
  if (!after) return "the rule names " + rule.name + ", which is not a topic config";
  Violation found =
      CheckValue(rule, change.before ? EffectiveValueOf(*change.before, rule.name) : std::nullopt, *after);
  if (found) found->append(after->cause);
  return found;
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
    if (auto found = CheckConfig(config, change)) return found;
  }
  if (rule.total_partitions.max == kUnlimited) return std::nullopt;
  return count("total_partitions", rule.total_partitions, &Topic::partitions,
               change.other_partitions(change.ctx, sdk::ToStr(rule.prefix)));
}

bool Applies(const Rule& rule, const chr_topic_change& change) {
  if (!change.after || !sdk::ToView(change.after->name).starts_with(rule.prefix)) return false;
  const bool is_review = (change.flags & CHR_TOPIC_REVIEW) != 0;
  if (!is_review && std::ranges::count(rule.exempt_principals, sdk::ToView(change.principal)) > 0) return false;
  const std::string name(sdk::ToView(change.after->name));
  return std::ranges::none_of(rule.exempt_topics, [&name](const std::string& pattern) {
    return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
  });
}

}  // namespace

sdk::PolicyVerdict ApplyRules(const std::vector<Rule>& rules, const chr_topic_change& change) {
  sdk::PolicyVerdict verdict;
  for (const Rule& rule : rules) {
    if (!Applies(rule, change)) continue;
    const Violation violation = CheckRule(rule, change);
    if (!violation) continue;
    const std::string text =
        std::format("rule for {}: {}", rule.prefix.empty() ? "all topics" : "prefix '" + rule.prefix + "'", *violation);
    if (!rule.warns) return {CHR_POLICY_REFUSE, text};
    if (verdict.decision == CHR_POLICY_ALLOW) verdict = {CHR_POLICY_WARN, text};
  }
  return verdict;
}

}  // namespace chronik_policy_rules
