// SPDX-License-Identifier: Apache-2.0
#include "plugins/policy_rules/rules_file.h"

#include <chronik/sdk/toml.h>

#include <algorithm>
#include <cmath>
#include <format>
#include <stdexcept>

namespace chronik_policy_rules {
namespace {

// A value with its key, which the items of an array lack.
struct Node {
  std::string name;
  const toml::node& value;
};

std::vector<Node> ChildrenOf(const toml::node& parent) {
  std::vector<Node> children;
  if (const toml::table* table = parent.as_table()) {
    for (const auto& [key, child] : *table) children.push_back({std::string(key.str()), child});
  } else if (const toml::array* array = parent.as_array()) {
    for (const toml::node& child : *array) children.push_back({"", child});
  }
  return children;
}

std::string LineOf(const Node& node) { return std::format("line {}: ", node.value.source().begin.line); }

void Require(bool condition, const Node& node, const std::string& fault) {
  if (!condition)
    throw std::runtime_error(std::format("{}{} {}", LineOf(node), node.name.empty() ? "an item" : node.name, fault));
}

const std::string& ReadString(const Node& node) {
  Require(node.value.is_string(), node, "must be a string");
  return node.value.as_string()->get();
}

double ReadNumber(const Node& node) {
  if (const auto* integer = node.value.as_integer()) return static_cast<double>(integer->get());
  Require(node.value.is_floating_point() && std::isfinite(node.value.as_floating_point()->get()), node,
          "must be a number");
  return node.value.as_floating_point()->get();
}

std::string ReadValue(const Node& node) {
  if (const auto* text = node.value.as_string()) return text->get();
  if (const auto* flag = node.value.as_boolean()) return flag->get() ? "true" : "false";
  if (const auto* integer = node.value.as_integer()) return std::to_string(integer->get());
  return FormatNumber(ReadNumber(node));
}

Range ReadRange(const Node& node) {
  if (!node.value.is_table()) return {ReadNumber(node), ReadNumber(node)};
  Require(!ChildrenOf(node.value).empty(), node, "needs min or max");
  Range range;
  for (const Node& bound : ChildrenOf(node.value)) {
    Require(bound.name == "min" || bound.name == "max", bound, "is not min or max; a name with dots needs quotes");
    Require(!bound.value.is_table(), bound, "must be a number; a name with dots needs quotes");
    Require(ReadNumber(bound) >= 0, bound, "is negative; leave it out for no limit");
    (bound.name == "min" ? range.min : range.max) = ReadNumber(bound);
  }
  Require(range.min <= range.max, node, "has a min above its max");
  return range;
}

// `syntax` is the regular expression of an item, and `meaning` describes it.
std::vector<std::string> ReadNames(const Node& node, const char* syntax, const std::string& meaning) {
  Require(node.value.is_array(), node, "must be a list of strings");
  std::vector<std::string> names;
  for (const Node& item : ChildrenOf(node.value)) {
    names.push_back(ReadString(item));
    Require(RE2::FullMatch(names.back(), syntax), {node.name, item.value},
            std::format("has '{}', not {}", names.back(), meaning));
  }
  return names;
}

// For a host without a table of topic configs.
uint32_t GuessType(const Node& node) {
  const toml::node& value = node.value.is_array() ? *node.value.as_array()->get(0) : node.value;
  if (node.name == "cleanup.policy") return CHR_CONFIG_LIST;
  return value.is_boolean() ? CHR_CONFIG_BOOLEAN : value.is_string() ? CHR_CONFIG_TEXT : CHR_CONFIG_NUMBER;
}

ConfigRule ReadConfig(const Node& node, const sdk::TopicConfigs& configs) {
  ConfigRule rule;
  rule.name = node.name;
  if (node.value.is_table()) {
    rule.range = ReadRange(node);
  } else if (node.value.is_array()) {
    Require(!ChildrenOf(node.value).empty(), node, "allows no value");
    for (const Node& item : ChildrenOf(node.value)) rule.values.push_back(ReadValue(item));
  } else {
    rule.values = {ReadValue(node)};
  }
  rule.type = configs.TypeOf(node.name).value_or(GuessType(node));
  return rule;
}

// Empty if the rule fits the broker's table.
std::string MisfitOf(const ConfigRule& rule, const sdk::TopicConfigs& configs) {
  if (rule.type == CHR_CONFIG_UNKNOWN) return rule.name + " is not a topic config";
  if (rule.values.empty() && rule.type != CHR_CONFIG_NUMBER)
    return rule.name + " is not a number, so it has no min or max";
  for (const std::string& value : rule.values) {
    if (std::string fault = configs.FaultOf(rule.name, value); !fault.empty()) return fault;
  }
  return "";
}

// A rule for `config` means little while a topic may choose `escape` freely.
struct Loophole {
  const char* config;
  const char* escape;
};
constexpr Loophole kLoopholes[] = {{"retention.ms", "cleanup.policy"},
                                   {"retention.bytes", "cleanup.policy"},
                                   {"validator", "validator.argument"},
                                   {"validator", "validator.mode"}};

void ReadConfigs(const Node& table, const sdk::TopicConfigs& configs, Rule& rule, RulesFile& file) {
  Require(table.value.is_table(), table, "must be a table");
  for (const Node& node : ChildrenOf(table.value)) {
    rule.configs.push_back(ReadConfig(node, configs));
    if (const std::string misfit = MisfitOf(rule.configs.back(), configs); !misfit.empty() && file.misfit.empty())
      file.misfit = LineOf(node) + misfit;
    for (const auto& [config, escape] : kLoopholes) {
      if (node.name == config && !table.value.as_table()->contains(escape))
        file.warnings.push_back(std::format("{}a topic can get round the rule for {} with {}; restrict that too",
                                            LineOf(node), config, escape));
    }
  }
}

Rule ReadRule(const Node& table, const sdk::TopicConfigs& configs, RulesFile& file) {
  Require(table.value.is_table(), table, "must be a table");
  Rule rule;
  for (const Node& key : ChildrenOf(table.value)) {
    if (key.name == "prefix") {
      rule.prefix = ReadString(key);
      Require(RE2::FullMatch(rule.prefix, "[a-zA-Z0-9._-]*"), key, "'" + rule.prefix + "' cannot start a topic name");
    } else if (key.name == "exempt_topics") {
      rule.exempt_topics = ReadNames(key, "[a-zA-Z0-9._*-]+", "a topic name in which * stands for any text");
    } else if (key.name == "exempt_principals") {
      rule.exempt_principals = ReadNames(key, "[^:]+:[^*]+", "a whole principal such as 'User:connect'");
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
      ReadConfigs(key, configs, rule, file);
    }
  }
  return rule;
}

toml::table ParseDocument(const std::string& text) {
  try {
    return chronik::sdk::ParseToml(text);
  } catch (const chronik::sdk::Error& error) {
    throw std::runtime_error(std::string("line ") + error.what());
  }
}

}  // namespace

RulesFile ParseRules(const std::string& text, const sdk::TopicConfigs& configs) {
  const toml::table root = ParseDocument(text);
  // A file is empty for a moment while it is overwritten, which must not lift the rules.
  if (root.empty()) throw std::runtime_error("the file is empty; write `rules = []` for no rules");
  RulesFile file;
  for (const Node& list : ChildrenOf(root)) {
    Require(list.name == "rules" && list.value.is_array(), list, "is not [[rules]]");
    for (const Node& table : ChildrenOf(list.value)) file.rules.push_back(ReadRule(table, configs, file));
  }
  return file;
}

}  // namespace chronik_policy_rules
