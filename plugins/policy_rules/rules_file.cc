// SPDX-License-Identifier: Apache-2.0
#include "plugins/policy_rules/rules_file.h"

#include <cmath>
#include <stdexcept>

#include "kernel/config/document.h"

namespace chronik_policy_rules {
namespace {

using chronik::config::Node;

void Require(bool condition, const Node& node, const std::string& fault) {
  if (condition) return;
  throw std::runtime_error("line " + std::to_string(node.line) + ": " + (node.name.empty() ? "an item" : node.name) +
                           " " + fault);
}

const std::string& ReadString(const Node& node) {
  Require(std::holds_alternative<std::string>(node.value), node, "must be a string");
  return std::get<std::string>(node.value);
}

double ReadNumber(const Node& node) {
  if (const auto* integer = std::get_if<int64_t>(&node.value)) return static_cast<double>(*integer);
  Require(std::holds_alternative<double>(node.value) && std::isfinite(std::get<double>(node.value)), node,
          "must be a number");
  return std::get<double>(node.value);
}

std::string ReadValue(const Node& node) {
  if (const auto* text = std::get_if<std::string>(&node.value)) return *text;
  if (const auto* flag = std::get_if<bool>(&node.value)) return *flag ? "true" : "false";
  if (const auto* integer = std::get_if<int64_t>(&node.value)) return std::to_string(*integer);
  return FormatNumber(ReadNumber(node));
}

Range ReadRange(const Node& node) {
  if (!node.IsTable()) return {ReadNumber(node), ReadNumber(node)};
  Require(!node.children.empty(), node, "needs min or max");
  Range range;
  for (const Node& bound : node.children) {
    Require(bound.name == "min" || bound.name == "max", bound, "is not min or max; a name with dots needs quotes");
    Require(!bound.IsTable(), bound, "must be a number; a name with dots needs quotes");
    Require(ReadNumber(bound) >= 0, bound, "is negative; leave it out for no limit");
    (bound.name == "min" ? range.min : range.max) = ReadNumber(bound);
  }
  Require(range.min <= range.max, node, "has a min above its max");
  return range;
}

ConfigRule ReadConfig(const Node& node) {
  if (node.IsTable()) return {node.name, {}, ReadRange(node)};
  if (!node.IsArray()) return {node.name, {ReadValue(node)}, {}};
  Require(!node.children.empty(), node, "allows no value");
  ConfigRule rule{node.name, {}, {}};
  for (const Node& item : node.children) rule.values.push_back(ReadValue(item));
  return rule;
}

Rule ReadRule(const Node& table) {
  Require(table.IsTable(), table, "must be a table");
  Rule rule;
  for (const Node& key : table.children) {
    if (key.name == "prefix") {
      rule.prefix = ReadString(key);
      Require(RE2::FullMatch(rule.prefix, "[a-zA-Z0-9._-]*"), key, "'" + rule.prefix + "' cannot start a topic name");
    } else if (key.name == "mode") {
      rule.warns = ReadString(key) == "warn";
      Require(rule.warns || ReadString(key) == "reject", key, "must be reject or warn, not '" + ReadString(key) + "'");
    } else if (key.name == "name_pattern") {
      rule.name_pattern = std::make_unique<RE2>(ReadString(key), RE2::Quiet);
      Require(rule.name_pattern->ok(), key, "is not valid: " + rule.name_pattern->error());
    } else if (key.name == "partitions") {
      rule.partitions = ReadRange(key);
    } else if (key.name == "replicas") {
      rule.replicas = ReadRange(key);
    } else if (key.name == "total_partitions") {
      rule.total_partitions.max = ReadNumber(key);
    } else {
      Require(key.name == "configs", key, "is not a key of a rule");
      Require(key.IsTable(), key, "must be a table");
      for (const Node& config : key.children) rule.configs.push_back(ReadConfig(config));
    }
  }
  return rule;
}

}  // namespace

std::vector<Rule> ParseRules(const std::string& text) {
  const auto root = chronik::config::ParseToml(text);
  if (!root) throw std::runtime_error("line " + root.error().message);
  // A file is empty for a moment while it is overwritten, which must not lift the rules.
  if (root.value().children.empty()) throw std::runtime_error("the file is empty; write `rules = []` for no rules");
  std::vector<Rule> rules;
  for (const Node& list : root.value().children) {
    Require(list.name == "rules" && list.IsArray(), list, "is not [[rules]]");
    for (const Node& table : list.children) rules.push_back(ReadRule(table));
  }
  return rules;
}

}  // namespace chronik_policy_rules
