// SPDX-License-Identifier: Apache-2.0
#include "tools/from_kafka/draft.h"

#include <algorithm>
#include <format>
#include <utility>

#include "kernel/base/ascii.h"
#include "kernel/config/listeners.h"
#include "kernel/config/node_value.h"
#include "kernel/config/schema.h"

namespace chronik::from_kafka {
namespace {

// FormatValue is for people, and hides the password of a URL.
std::string TomlValue(const config::OptionSpec& spec, const config::Value& value) {
  const auto* const text = std::get_if<std::string>(&value);
  return text != nullptr ? config::QuoteToml(*text) : config::FormatValue(spec, value);
}

}  // namespace

const config::OptionSpec& SpecOf(std::string_view key) {
  const config::OptionSpec* const spec = config::ProgramSchema().FindOption(key);
  CHRONIK_CHECK(spec != nullptr) << key << " is no key";
  return *spec;
}

void Draft::Note(Outcome outcome, const Setting* setting, const std::string& text) {
  if (setting == nullptr) return;
  const auto is_same = [&](const Finding& other) {
    return other.outcome == outcome && other.subject == setting->where && other.text == text;
  };
  if (std::ranges::none_of(result.findings, is_same)) result.findings.push_back({outcome, setting->where, text});
}

void Draft::Refuse(const std::string& subject, const std::string& why) {
  const Setting whole{.name = "", .value = "", .where = subject};
  Refuse(&whole, why);
}

void Draft::Set(const Setting* setting, const std::string& key, std::string_view text) {
  if (setting == nullptr) return;
  const Result<config::Value> value = config::ParseValue(SpecOf(key), text);
  if (!value.ok()) {
    Refuse(setting,
           std::format("{} does not fit {}: {}", Quoted(setting->value), key, Printable(value.error().message)));
    return;
  }
  values[key] = *value;
  Note(Outcome::kTranslated, setting, key);
}

const Setting* Draft::TakeFor(const config::Listener& listener, const std::string& name, const std::string& mechanism) {
  const std::string own = "listener.name." + ToLower(listener.name) + '.';
  const std::string of_mechanism = ToLower(mechanism) + '.' + name;
  const Setting* found = nullptr;
  for (const std::string& candidate : {name, own + name, own + of_mechanism}) {
    if (const Setting* const setting = settings.Take(candidate)) found = setting;
    Note(Outcome::kNeedless, found);
  }
  return found;
}

std::string Draft::AddFile(const std::string& name, std::string content) {
  result.files[name] = std::move(content);
  return kConfigDirectory + name;
}

int64_t Draft::NumberOf(const std::string& key) const {
  if (const auto found = values.find(key); found != values.end()) return std::get<int64_t>(found->second);
  const config::OptionSpec& spec = SpecOf(key);
  return std::get<int64_t>(*config::ParseValue(spec, spec.default_text.value_or("")));
}

const config::Listener* Draft::InterBrokerListener() const {
  const Setting* named = settings.Find("inter.broker.listener.name");
  if (named == nullptr) named = settings.Find("security.inter.broker.protocol");
  // Bitnami's image takes a listener of the first name.
  for (const std::string& name : named != nullptr ? Items(named->value) : Items("INTERNAL,PLAINTEXT")) {
    if (named == nullptr && name == "INTERNAL" && !settings.of_bitnami()) continue;
    for (const config::Listener& listener : listeners) {
      if (ToLower(listener.name) == ToLower(name)) return &listener;
    }
  }
  return listeners.empty() ? nullptr : &listeners.front();
}

std::string Draft::KernelToml() const {
  std::map<std::string, std::string> sections;
  for (const auto& [key, value] : values) {
    const config::OptionSpec& spec = SpecOf(key);
    sections[spec.section] += std::format("{} = {}\n", spec.key, TomlValue(spec, value));
  }
  std::string out = "# Translated from the settings of an Apache Kafka broker.\n";
  for (const auto& [section, lines] : sections) out.append("\n[").append(section).append("]\n").append(lines);
  for (const config::Listener& listener : listeners) out += '\n' + config::ListenerTable(listener);
  for (size_t i = 0; i < store_directories.size(); ++i) {
    out += std::format("\n[[stores]]\nname = \"disk{}\"\ndirectory = {}\n", i + 2,
                       config::QuoteToml(store_directories[i]));
  }
  return out;
}

std::string Draft::Toml() const {
  std::string out = KernelToml() + (transport.empty() ? "" : "\n[plugins.transport]\n");
  for (const auto& [key, value] : transport) out += std::format("{} = {}\n", key, config::QuoteToml(value));
  return out;
}

}  // namespace chronik::from_kafka
