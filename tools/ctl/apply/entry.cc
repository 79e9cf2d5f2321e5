// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/apply/entry.h"

#include <chronik/sdk/secret_file.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <format>

#include "kernel/base/ascii.h"
#include "kernel/base/joined.h"
#include "kernel/config/nearest.h"
#include "kernel/config/node_value.h"
#include "kernel/config/text.h"
#include "tools/ctl/apply/faults.h"

namespace chronik::ctl {
namespace {

std::string TomlString(const std::string& text) {
  if (const Status valid = config::CheckText(text); !valid.ok())
    throw Failure(kFailed, std::format("'{}' cannot be exported: it {}", text, valid.error().message));
  return config::QuoteToml(text);
}

}  // namespace

Entry Entry::Read(const std::string& file) try {
  std::string text = sdk::ReadTextFile("file", file, 64 << 20);
  if (!text.contains('\n')) std::ranges::replace(text, '\r', '\n');
  if (Trim(text).empty()) throw Failure(kUsage, file + " is empty");  // as a failed export leaves it
  auto root = config::ParseToml(text);
  if (!root.ok()) throw Failure(kUsage, file + ":" + root.error().message);
  return {file, *std::move(root)};
} catch (const sdk::Error& error) {
  throw Failure(kUsage, std::string("cannot read ") + error.what());
}

const config::Node* Entry::Find(const std::string& key) const {
  const auto found = std::ranges::find(node_.children, key, &config::Node::name);
  return found != node_.children.end() ? &*found : nullptr;
}

const config::Node& Entry::Require(const std::string& key) const {
  const config::Node* const node = Find(key);
  if (node == nullptr) Refuse(key, "the key '" + key + "' is missing");
  return *node;
}

template <class T>
T Entry::As(const std::string& key, const config::Node& node, const char* expected) const {
  if (!std::holds_alternative<T>(node.value))
    Refuse(key, std::format("{} must be {}, not {}", key, expected, node.TypeName()));
  return std::get<T>(node.value);
}

std::vector<std::string> Entry::Keys() const {
  std::vector<std::string> keys;
  for (const config::Node& child : node_.children) keys.push_back(child.name);
  return keys;
}

void Entry::AllowOnly(const std::vector<std::string>& keys) const {
  Faults faults;
  for (const std::string& key : Keys()) {
    if (std::ranges::count(keys, key) != 0) continue;
    faults.Collect([&] { Refuse(key, std::format("unknown key '{}'{}", key, config::Suggestion(key, keys))); });
  }
  faults.ThrowIfAny();
}

std::string Entry::String(const std::string& key) const {
  auto text = As<std::string>(key, Require(key), "a string");
  if (const Status valid = config::CheckText(text); !valid.ok()) Refuse(key, key + " " + valid.error().message);
  return text;
}

std::string Entry::ScalarOf(const std::string& key, const config::Node& node) const {
  if (const auto* flag = std::get_if<bool>(&node.value)) return *flag ? "true" : "false";
  if (const auto* integer = std::get_if<int64_t>(&node.value)) return std::to_string(*integer);
  if (const auto* real = std::get_if<double>(&node.value)) return DecimalText(*real);
  if (!node.IsArray()) return As<std::string>(key, node, "a string, a number or a boolean");
  std::string list;
  for (const config::Node& item : node.children) list += (list.empty() ? "" : ",") + ScalarOf(key, item);
  return list;
}

std::string Entry::Scalar(const std::string& key) const { return ScalarOf(key, Require(key)); }

std::filesystem::path Entry::Path(const std::string& key) const {
  return std::filesystem::path(file_).parent_path() / String(key);
}

bool Entry::Flag(const std::string& key) const { return Has(key) && As<bool>(key, Require(key), "true or false"); }

std::optional<int32_t> Entry::Count(const std::string& key, int32_t max) const {
  if (!Has(key)) return std::nullopt;
  const std::string text = Scalar(key);
  int32_t count = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), count).ptr != text.data() + text.size() || count < 1 ||
      count > max)
    Refuse(key, std::format("{} must be a whole number from 1 to {}, not {}", key, max, text));
  return count;
}

std::vector<std::string> Entry::Strings(const std::string& key) const {
  if (!Has(key)) return {};
  if (!Require(key).IsArray()) return {String(key)};
  std::vector<std::string> strings;
  for (const config::Node& item : Require(key).children) strings.push_back(As<std::string>(key, item, "strings"));
  return strings;
}

std::vector<Entry> Entry::Tables(const std::string& key) const {
  const config::Node& list = Require(key);
  if (!list.IsArray() || !std::ranges::all_of(list.children, &config::Node::IsTable))
    Refuse(key, std::format("{} must be a list of tables; begin each with [[{}]]", key, key));
  std::vector<Entry> entries;
  for (const config::Node& table : list.children) entries.push_back({file_, table});
  return entries;
}

void Entry::AddLeaves(const std::string& prefix, const config::Node& table) {
  for (const config::Node& child : table.children) {
    const std::string key = prefix + child.name;
    if (child.IsTable()) {
      AddLeaves(key + ".", child);
    } else {
      if (Has(key)) Refuse(key, std::format("{} is also set in line {}", key, child.line));
      node_.children.emplace_back(child).name = key;
    }
  }
}

Entry Entry::FlatTable(const std::string& key) const {
  Entry flat(file_, {key, node_.line, {}, {}});
  if (!Has(key)) return flat;
  As<config::Node::Table>(key, Require(key), "a table");
  flat.AddLeaves("", Require(key));
  return flat;
}

std::string Entry::Place(const std::string& key) const {
  const config::Node* const node = Find(key);
  return std::format("{}:{}", file_, node != nullptr ? node->line : node_.line);
}

void Entry::Refuse(const std::string& key, const std::string& problem) const {
  throw Failure(kUsage, Place(key) + ": " + problem);
}

void Entry::Blame(const std::string& key, const std::function<void()>& check) const {
  try {
    check();
  } catch (const Failure& failure) {
    // Without a key, the broker's message may name the one that is at fault.
    const std::string message = failure.what();
    std::string blamed = key;
    for (const std::string& each : key.empty() ? Keys() : std::vector<std::string>()) {
      if (each.size() > blamed.size() && message.contains(each)) blamed = each;
    }
    throw Failure(failure.code, Place(blamed) + ": " + message);
  }
}

std::string DecimalText(double number) {
  std::array<char, 400> text{};  // holds every double
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed).ptr};
}

std::string TomlLine(const std::string& key, const std::string& value) {
  return std::format("{} = {}\n", key, TomlString(value));
}

std::string TomlLine(const std::string& key, const std::vector<std::string>& values) {
  return std::format("{} = [{}]\n", key, Joined(values, ", ", TomlString));
}

}  // namespace chronik::ctl
