// SPDX-License-Identifier: Apache-2.0
#include "features/streams/pure/reconcile.h"

#include <algorithm>
#include <utility>

namespace chronik::streams {
namespace {

bool Overlap(const TaskSet& a, const TaskSet& b) {
  return std::ranges::any_of(a, [&b](const Task& task) { return b.contains(task); });
}

bool MayStillOwn(const std::optional<Tasks>& owned, const Tasks& tasks) {
  return !tasks.empty() && (!owned || Overlap(tasks.active, owned->active) || Overlap(tasks.standby, owned->standby));
}

// Splits the assigned tasks into those that stay and those to revoke.
void SplitOffRevoked(const Tasks& target, CurrentAssignment& next) {
  const Tasks before = std::exchange(next.assigned, {});
  next.revoking = {};
  for (const Task& task : before.active) {
    (target.active.contains(task) ? next.assigned : next.revoking).active.insert(task);
    if (target.standby.contains(task)) next.assigned.standby.insert(task);
  }
  for (const Task& task : before.standby) {
    const bool stays = target.standby.contains(task) || target.active.contains(task);
    (stays ? next.assigned : next.revoking).standby.insert(task);
  }
}

// Returns false if another member still holds a task of the target.
bool AssignFreeTasks(const ReconcileInput& input, CurrentAssignment& next) {
  for (const Task& task : input.target.active) {
    if (next.assigned.active.contains(task) || !input.is_free(task, Role::kActive)) continue;
    next.assigned.active.insert(task);
    next.assigned.standby.erase(task);
    next.active_since[task] = input.target_epoch;
  }
  for (const Task& task : input.target.standby) {
    if (input.is_free(task, Role::kStandby)) next.assigned.standby.insert(task);
  }
  return next.assigned == input.target;
}

}  // namespace

CurrentAssignment Reconcile(const ReconcileInput& input) {
  const CurrentAssignment& current = input.current;
  if (current.state == MemberState::kStable && current.epoch == input.target_epoch) return current;
  if (MayStillOwn(input.owned, current.revoking)) return current;

  CurrentAssignment next = current;
  SplitOffRevoked(input.target, next);
  if (MayStillOwn(input.owned, next.revoking)) {
    next.state = MemberState::kUnrevokedTasks;  // at its old epoch, so that it can commit the offsets of these tasks
  } else {
    next.revoking = {};
    next.state = AssignFreeTasks(input, next) ? MemberState::kStable : MemberState::kUnreleasedTasks;
    if (next.epoch != input.target_epoch) next.previous_epoch = std::exchange(next.epoch, input.target_epoch);
  }
  std::erase_if(next.active_since, [&next](const auto& entry) {
    return !next.assigned.active.contains(entry.first) && !next.revoking.active.contains(entry.first);
  });
  return next;
}

}  // namespace chronik::streams
