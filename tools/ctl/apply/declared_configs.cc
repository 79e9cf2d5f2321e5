// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/apply/declared_configs.h"

#include "kernel/config/node_value.h"
#include "kernel/metadata/config_value.h"

namespace chronik::ctl {
namespace {

bool MeansTheSame(ConfigOwner owner, const std::string& name, const std::string& current, const std::string& wanted) {
  const metadata::ConfigKey* const key = owner == ConfigOwner::kTopic ? metadata::FindTopicConfig(name) : nullptr;
  if (key != nullptr && metadata::CheckConfigValue(*key, wanted).ok())
    return metadata::SameConfigValue(*key, current, wanted);
  return metadata::TrimConfigValue(current) == metadata::TrimConfigValue(wanted);
}

}  // namespace

std::string ExportConfigs(const ConfigValues& configs) {
  std::string lines;
  for (const auto& [name, value] : configs) lines += TomlLine("configs." + config::QuoteToml(name), value);
  return lines;
}

ConfigValues DeclaredConfigs(const Entry& entry) {
  const Entry table = entry.FlatTable("configs");
  ConfigValues configs;
  for (const std::string& name : table.Keys()) configs[name] = table.Scalar(name);
  return configs;
}

void PlanConfigs(const Entry& entry, ConfigOwner owner, const std::string& object, const ConfigValues& current,
                 Plan& plan) {
  const ConfigValues wanted = DeclaredConfigs(entry);
  ConfigChanges changes;
  for (const auto& [name, value] : wanted) {
    if (!current.contains(name) || !MeansTheSame(owner, name, current.at(name), value)) changes[name] = value;
  }
  for (const auto& [name, value] : current) {
    if (wanted.contains(name)) continue;
    if (plan.options().prune) {
      changes[name] = std::nullopt;
    } else {
      plan.Note(object + " keeps " + name + "=" + value + "; --prune resets it");
    }
  }
  if (changes.empty()) return;
  std::string detail;
  for (const auto& [name, value] : changes)
    detail += (detail.empty() ? "" : ", ") + name + " " + (current.contains(name) ? current.at(name) : "(default)") +
              " -> " + value.value_or("(default)");
  const std::string name = entry.String("name");
  entry.FlatTable("configs").Blame("",
                                   [&] { AlterConfigs(plan.globals(), owner, name, changes, /*validate_only=*/true); });
  plan.Add(Plan::Verb::kChange, object, detail,
           [&plan, owner, name, changes] { AlterConfigs(plan.globals(), owner, name, changes); });
}

}  // namespace chronik::ctl
