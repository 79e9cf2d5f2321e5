// SPDX-License-Identifier: Apache-2.0
#include "features/links/pure/group_config_planner.h"

#include <format>
#include <optional>
#include <utility>

#include "kernel/planner/config_plan.h"

namespace chronik::link {
namespace {

void NoteUncopied(const std::string& group, const std::string& config, const std::string& why, Plan& plan) {
  plan.remarks.notes.push_back(std::format("group '{}': {} is not copied: {}", group, config, why));
}

std::set<std::string> CopiedTopicsOf(const Catalog& catalog, const std::string& group, const CopiedTopics& topics) {
  std::set<std::string> names;
  if (!catalog.groups.contains(group)) return names;
  for (const auto& [partition, committed] : catalog.groups.at(group)) {
    if (topics.contains(partition.first)) names.insert(partition.first);
  }
  return names;
}

// Some values are valid only together, so they are tried one by one only after the whole has failed.
std::optional<metadata::ChangeGroupConfigs> ValidPart(const Round& round, const std::string& group,
                                                      std::vector<model::ConfigChange> changes, Plan& plan) {
  const auto check = [&](const std::vector<model::ConfigChange>& part) {
    return planner::PlanGroupConfigs(round.image, round.group_configs, round.static_configs, group, part, false);
  };
  if (!check(changes).ok()) {
    std::erase_if(changes, [&](const model::ConfigChange& one) {
      const auto alone = check({one});
      if (!alone.ok()) NoteUncopied(group, one.name + "=" + one.value.value_or(""), alone.error().message, plan);
      return !alone.ok();
    });
  }
  if (changes.empty()) return std::nullopt;
  const auto command = check(changes);
  if (command.ok()) return *command;
  NoteUncopied(group, "the set of its configs", command.error().message, plan);
  return std::nullopt;
}

}  // namespace

std::set<std::string> GroupConfigPlanner::OnCatalog(const Round& round, const CopiedTopics& topics,
                                                    const OffsetPlanner& offsets, Plan& plan) {
  std::erase_if(agreed_, [&](const auto& group) { return !round.catalog.groups.contains(group.first); });
  const std::set<std::string> moved = offsets.MovedGroups();
  std::set<std::string> unsettled;
  for (const auto& [group, configs] : round.catalog.group_configs) {
    std::set<std::string> names = CopiedTopicsOf(round.catalog, group, topics);
    if (names.empty()) continue;
    const auto command = ValidPart(round, group, ChangesOf(round, group, moved.contains(group), plan), plan);
    if (!command) continue;
    plan.whole = false;
    if (!offsets.Follows(group)) continue;
    plan.commands.emplace_back(metadata::ChangeClients{{*command}});
    unsettled.merge(names);
  }
  return unsettled;
}

std::vector<model::ConfigChange> GroupConfigPlanner::ChangesOf(const Round& round, const std::string& group, bool moved,
                                                               Plan& plan) {
  const metadata::ConfigMap* const stored = round.image.clients().group_configs.Find(group);
  const metadata::ConfigMap local = stored != nullptr ? *stored : metadata::ConfigMap();
  metadata::ConfigMap& agreed = agreed_[group];
  std::vector<model::ConfigChange> changes;
  for (const auto& [name, value] : round.catalog.group_configs.at(group)) {
    const auto here = local.find(name);
    if (here != local.end() && here->second == value) {
      agreed[name] = value;
    } else if (moved) {
      NoteUncopied(group, name + "=" + value, "the group has moved here", plan);
    } else if (here == local.end() || round.link.failback ||
               (agreed.contains(name) && agreed.at(name) == here->second)) {
      changes.push_back({name, model::ConfigChange::How::kSet, value});
    } else {
      NoteUncopied(group, name + "=" + value, "it is " + here->second + " here; delete that to copy it", plan);
    }
  }
  return changes;
}

}  // namespace chronik::link
