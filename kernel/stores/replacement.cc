// SPDX-License-Identifier: Apache-2.0
#include "kernel/stores/replacement.h"

#include <format>

#include "kernel/base/joined.h"
#include "kernel/base/mutation.h"

namespace chronik::stores {

std::string ListNames(const std::vector<std::string>& names) {
  constexpr size_t kListedMax = 20;
  return JoinedAtMost(names, kListedMax);
}

Replacement PlanReplacement(const ReplacedStore& store) {
  const bool foreign = store.state == model::StoreState::kForeign;
  const bool old = store.state == model::StoreState::kOld;
  Replacement plan;
  std::vector<std::string> emptied;
  std::vector<std::string> kept;
  std::vector<std::string> set_aside;
  std::vector<std::string> deleted;
  for (const ReplacedStore::Log& log : store.logs) {
    if (old && log.assigned && log.present && !log.expendable) {
      plan.kept.push_back(log.group);
      kept.push_back(log.name);
      continue;
    }
    if (log.assigned) plan.renewed.push_back(log.group);
    if (log.assigned && !log.expendable) emptied.push_back(log.name);
    if (!log.present || (!old && !foreign)) continue;
    const bool unique = (foreign || store.ahead) && !log.expendable && !CHRONIK_MUTANT(stale_catalog_is_proof);
    if (unique || foreign)
      (unique ? set_aside : deleted).push_back(foreign ? std::format("group {}", log.group.value) : log.name);
    (unique ? plan.set_aside : plan.deleted).push_back(log.group);
  }
  const auto say = [&plan](const char* verb, const std::vector<std::string>& names, const char* what,
                           const char* fate) {
    if (names.empty()) return;
    if (!plan.loss.empty()) plan.loss += ". It ";
    plan.loss += std::format("{}{}{} ({}); {}", verb, names.size(), what, ListNames(names), fate);
  };
  const char* const needed = " replicas whose partitions have no majority without them";
  const char* const unknown = " logs that the data directory does not know";
  say("has ", set_aside, unknown, "they would be set aside, and their records not served");
  say("has ", deleted, unknown, "they would be deleted");
  say("lacks ", emptied, needed, "their records would be given up");
  say("has ", kept, needed, "they would go on with the logs that are there, which may lack records");
  return plan;
}

}  // namespace chronik::stores
