// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/apply/declared_configs.h"

#include <format>

#include "kernel/config/node_value.h"
#include "kernel/metadata/config_value.h"
#include "tools/ctl/quantities.h"

namespace chronik::ctl {
namespace {

bool MeansTheSame(ConfigOwner owner, const std::string& name, const std::string& current, const std::string& wanted) {
  const metadata::ConfigKey* const key = owner == ConfigOwner::kTopic ? metadata::FindTopicConfig(name) : nullptr;
  if (key != nullptr && metadata::CheckConfigValue(*key, wanted).ok())
    return metadata::SameConfigValue(*key, current, wanted);
  if (owner == ConfigOwner::kClientMetrics)
    return metadata::ChangeConfigList("", current, false) == metadata::ChangeConfigList("", wanted, false);
  return metadata::TrimConfigValue(current) == metadata::TrimConfigValue(wanted);
}

}  // namespace

std::string ExportConfigs(const ConfigValues& configs) {
  std::string lines;
  for (const auto& [name, value] : configs)
    lines += TomlLine("configs." + config::QuoteToml(name), TypedConfigValue(name, value));
  return lines;
}

ConfigValues DeclaredConfigs(const Entry& entry) {
  const Entry table = entry.FlatTable("configs");
  ConfigValues configs;
  for (const std::string& name : table.Keys())
    table.Blame(name, [&, text = table.Scalar(name)] { configs[name] = PlainConfigValue(name, text); });
  return configs;
}

void PlanConfigs(const Entry& entry, const ConfigHolder& holder, const ConfigValues& current,
                 const ConfigValues& wanted, Plan& plan) {
  ConfigChanges changes;
  for (const auto& [name, value] : wanted) {
    if (!current.contains(name) || !MeansTheSame(holder.type, name, current.at(name), value)) changes[name] = value;
  }
  for (const auto& [name, value] : current) {
    if (!wanted.contains(name) && plan.Resets(holder.object, name + "=" + value)) changes[name] = std::nullopt;
  }
  if (changes.empty()) return;
  std::string detail;
  for (const auto& [name, value] : changes)
    detail += std::format("{}{} {} -> {}", detail.empty() ? "" : ", ", name,
                          current.contains(name) ? current.at(name) : "(default)", value.value_or("(default)"));
  entry.FlatTable("configs").Blame(
      "", [&] { AlterConfigs(plan.globals(), holder.type, holder.name, changes, /*validate_only=*/true); });
  plan.Add(Plan::Verb::kChange, holder.object.label, detail,
           [&plan, holder, changes] { AlterConfigs(plan.globals(), holder.type, holder.name, changes); });
}

void PruneConfigs(const ConfigHolder& holder, const ConfigValues& current, Plan& plan) {
  if (!plan.Prunes(holder.object)) return;
  ConfigChanges resets;
  std::string detail;
  for (const auto& [name, value] : current) {
    resets[name] = std::nullopt;
    detail += std::format("{}{} {}", detail.empty() ? "" : ", ", name, value);
  }
  plan.Attempt([&] { AlterConfigs(plan.globals(), holder.type, holder.name, resets, /*validate_only=*/true); });
  plan.Add(Plan::Verb::kDelete, holder.object.label, detail,
           [&plan, holder, resets] { AlterConfigs(plan.globals(), holder.type, holder.name, resets); });
}

}  // namespace chronik::ctl
