// SPDX-License-Identifier: Apache-2.0
#include "tools/from_kafka/kafka_settings.h"

#include <chronik/sdk/text.h>

#include <algorithm>
#include <cctype>
#include <format>

#include "kernel/base/ascii.h"
#include "kernel/config/environment.h"
#include "tools/client/properties.h"

namespace chronik::from_kafka {
namespace {

constexpr std::string_view kVariablePrefix = "KAFKA_";
constexpr std::string_view kBitnamiPrefix = "KAFKA_CFG_";

// As in Kafka's images, one underscore stands for a dot, two for an underscore, and three for a hyphen.
std::string NameOfVariable(std::string_view variable) {
  const bool bitnami = variable.starts_with(kBitnamiPrefix);
  variable.remove_prefix(bitnami ? kBitnamiPrefix.size() : kVariablePrefix.size());
  std::string name;
  while (!variable.empty()) {
    const size_t underscores = std::min({variable.find_first_not_of('_'), variable.size(), size_t{3}});
    name += underscores == 0 ? variable.front() : std::string_view("._-")[underscores - 1];
    variable.remove_prefix(std::max(underscores, size_t{1}));
  }
  name = ToLower(name);
  // Bitnami's image keeps the underscore of a listener that is named after its protocol.
  constexpr std::string_view kSaslListener = "listener.name.sasl";
  if (bitnami && (name.starts_with("listener.name.sasl.ssl.") || name.starts_with("listener.name.sasl.plaintext.")))
    name[kSaslListener.size()] = '_';
  return name;
}

// The images write each variable into a properties file, so its backslashes are escapes.
Setting OfVariable(const std::string& variable, const std::string& value, std::string where) {
  std::string name = NameOfVariable(variable);
  const std::string literal(name.contains("password") ? Trim(value) : Unquoted(value));
  return {std::move(name), client::WithoutJavaEscapes(literal), std::move(where), literal};
}

// A line that Kafka takes for an unknown key may be the rest of a secret.
bool LooksLikeKey(const std::string& key) {
  const auto fits = [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-'; };
  return key.starts_with(kVariablePrefix) || key == "listeners" || key == "port" ||
         (key.contains('.') && std::ranges::all_of(key, fits));
}

}  // namespace

KafkaSettings::KafkaSettings(const Inputs& inputs, std::vector<Finding>& findings) {
  ReadProperties(inputs, findings);
  for (const bool bitnami : {false, true}) {
    for (const auto& [variable, value] : inputs.environment) {
      if (!variable.starts_with(kVariablePrefix) || variable.starts_with(kBitnamiPrefix) != bitnami) continue;
      of_bitnami_ = of_bitnami_ || bitnami;
      if (!config::IsKubernetesServiceLink(variable, value))
        Add(OfVariable(variable, value, Printable(variable)), findings);
    }
  }
  for (const std::string& pair : inputs.overrides) {
    const std::string key = pair.substr(0, pair.find('='));
    const std::string value = pair.substr(std::min(key.size() + 1, pair.size()));
    Add({key, value, "--override " + Printable(key), value}, findings);
  }
  // An export that has failed must not start an open broker.
  if (!inputs.properties_path.empty() && settings_.empty() && findings.empty())
    findings.push_back({Outcome::kRefused, Printable(inputs.properties_path), "has no settings"});
}

void KafkaSettings::ReadProperties(const Inputs& inputs, std::vector<Finding>& findings) {
  const std::string path = Printable(inputs.properties_path);
  std::string text;
  try {
    text = sdk::PlainText(inputs.properties, sdk::Encoding::kUtf8OrLatin1);
  } catch (const sdk::Error& error) {
    findings.push_back({Outcome::kRefused, path, std::format("cannot be read: {}", error.what())});
  }
  for (const client::Property& property : client::ParseJavaProperties(text)) {
    const std::string& key = property.key;
    std::string where = std::format("{}:{}", path, property.line);
    // An invisible character may hide a security setting.
    if (!std::ranges::all_of(key, [](char c) { return c > ' ' && c <= '~' && c != '"'; })) {
      findings.push_back({Outcome::kRefused, where, "is not KEY=VALUE with a key in ASCII"});
      continue;
    }
    if (LooksLikeKey(key)) where += ": " + key;
    of_bitnami_ = of_bitnami_ || key.starts_with(kBitnamiPrefix);
    Add(key.starts_with(kVariablePrefix) ? OfVariable(key, property.literal, where)
                                         : Setting{key, std::string(Trim(property.java)), where, property.literal},
        findings);
  }
}

void KafkaSettings::Add(Setting setting, std::vector<Finding>& findings) {
  if (const Setting* const earlier = Find(setting.name)) findings.push_back({Outcome::kNeedless, earlier->where, ""});
  settings_.erase(setting.name);
  // An empty policy keeps all records. Any other empty value is Kafka's default, or an error there.
  if (!setting.value.empty() || setting.name == "log.cleanup.policy") Imply(std::move(setting));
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
    if (const std::string_view item = Trim(list.substr(0, end)); !item.empty()) items.emplace_back(item);
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return items;
}

std::string_view Unquoted(std::string_view value) {
  value = Trim(value);
  const bool quoted = value.size() >= 2 && value.front() == value.back() && (value[0] == '"' || value[0] == '\'');
  return quoted ? Trim(value.substr(1, value.size() - 2)) : value;
}

}  // namespace chronik::from_kafka
