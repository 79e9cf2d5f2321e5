// SPDX-License-Identifier: Apache-2.0
#include "tools/from_kafka/kafka_settings.h"

#include <algorithm>
#include <charconv>

#include "kernel/config/environment.h"
#include "kernel/config/text.h"
#include "tools/client/properties.h"

namespace chronik::from_kafka {
namespace {

constexpr std::string_view kVariablePrefix = "KAFKA_";
constexpr std::string_view kBitnamiPrefix = "KAFKA_CFG_";

// As in Kafka's images, one underscore stands for a dot, two for an underscore, and three for a hyphen.
std::string NameOfVariable(std::string_view variable) {
  variable.remove_prefix(variable.starts_with(kBitnamiPrefix) ? kBitnamiPrefix.size() : kVariablePrefix.size());
  std::string name;
  while (!variable.empty()) {
    const size_t underscores = std::min({variable.find_first_not_of('_'), variable.size(), size_t{3}});
    name += underscores == 0 ? variable.front() : std::string_view("._-")[underscores - 1];
    variable.remove_prefix(std::max(underscores, size_t{1}));
  }
  return config::ToLower(name);
}

// Compose's list syntax and `docker run --env-file` leave the quotes in a value.
std::string_view Unquoted(std::string_view value) {
  value = config::Trim(value);
  const bool quoted = value.size() >= 2 && value.front() == value.back() && (value[0] == '"' || value[0] == '\'');
  return quoted ? config::Trim(value.substr(1, value.size() - 2)) : value;
}

}  // namespace

KafkaSettings::KafkaSettings(const Inputs& inputs, std::vector<Finding>& findings) {
  ReadProperties(inputs, findings);
  for (const bool bitnami : {false, true}) {
    for (const auto& [variable, value] : inputs.environment) {
      if (!variable.starts_with(kVariablePrefix) || variable.starts_with(kBitnamiPrefix) != bitnami) continue;
      if (!config::IsKubernetesServiceLink(variable, value))
        Add(NameOfVariable(variable), value, Printable(variable), findings);
    }
  }
  // An export that has failed must not start an open broker.
  if (!inputs.properties_path.empty() && settings_.empty() && findings.empty())
    findings.push_back({Outcome::kRefused, Printable(inputs.properties_path), "has no settings"});
}

void KafkaSettings::ReadProperties(const Inputs& inputs, std::vector<Finding>& findings) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  const std::string path = Printable(inputs.properties_path);
  std::string text = inputs.properties;
  if (text.contains('\0')) {
    findings.push_back({Outcome::kRefused, path, "is UTF-16 or no text; save it as UTF-8"});
    return;
  }
  if (text.starts_with(kByteOrderMark)) text.erase(0, kByteOrderMark.size());
  for (const client::Property& property : client::ParseProperties(text)) {
    const std::string line = path + ':' + std::to_string(property.line);
    const std::string& key = property.key;
    // A key with other characters may be part of a secret, or a security setting that would go unrecognized.
    if (key.empty() || !std::ranges::all_of(key, [](char c) { return c > ' ' && c <= '~' && c != '"'; })) {
      findings.push_back({Outcome::kRefused, line, "is not KEY=VALUE with a key in ASCII"});
      continue;
    }
    Add(key.starts_with(kVariablePrefix) ? NameOfVariable(key) : config::ToLower(key), property.java,
        std::string(line).append(": ").append(key), findings);
  }
}

void KafkaSettings::Add(const std::string& name, std::string_view value, const std::string& where,
                        std::vector<Finding>& findings) {
  value = Unquoted(value);
  if (const Setting* earlier = Find(name); earlier != nullptr && earlier->value != value)
    findings.push_back({Outcome::kDiffers, earlier->where, "is overridden by " + where});
  settings_.erase(name);
  if (!value.empty()) settings_[name] = {name, std::string(value), where};
}

const Setting* KafkaSettings::Find(const std::string& name) const {
  const auto found = settings_.find(name);
  return found != settings_.end() ? &found->second : nullptr;
}

const Setting* KafkaSettings::Take(const std::string& name) {
  taken_.insert(name);
  return Find(name);
}

std::vector<const Setting*> KafkaSettings::Remaining() const {
  std::vector<const Setting*> remaining;
  for (const auto& [name, setting] : settings_) {
    if (!taken_.contains(name)) remaining.push_back(&setting);
  }
  return remaining;
}

std::vector<std::string> Items(std::string_view list, char separator) {
  std::vector<std::string> items;
  while (!list.empty()) {
    const size_t end = std::min(list.find(separator), list.size());
    if (const std::string_view item = config::Trim(list.substr(0, end)); !item.empty()) items.emplace_back(item);
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return items;
}

std::optional<int64_t> WholeNumber(std::string_view text) {
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

std::string Printable(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    out += byte >= ' ' && byte <= '~' ? std::string{c} : std::string{'\\', 'x', kDigits[byte / 16], kDigits[byte % 16]};
  }
  return out;
}

}  // namespace chronik::from_kafka
