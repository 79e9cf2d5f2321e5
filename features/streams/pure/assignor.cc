// SPDX-License-Identifier: Apache-2.0
#include "features/streams/pure/assignor.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

namespace chronik::streams {
namespace {

constexpr size_t kProcessesComparedMax = 256;  // by their tags, for one standby task; this bounds the time

size_t DivideRoundingUp(size_t a, size_t b) { return (a + b - 1) / b; }

// Members and processes are known by their indexes.
class Assignor {
 public:
  explicit Assignor(const AssignorInput& input) : input_(input), assigned_(input.members.size()) {
    IndexProcesses();
    IndexTasks();
  }

  std::map<std::string, Tasks> Run() && {
    AssignActiveTasks(/*stateful=*/true);
    AssignActiveTasks(/*stateful=*/false);
    AssignStandbyTasks();
    std::map<std::string, Tasks> targets;
    for (size_t member = 0; member < assigned_.size(); ++member)
      targets[input_.members[member].id] = std::move(assigned_[member]);
    return targets;
  }

 private:
  struct Process {
    std::set<std::pair<size_t, size_t>> members;  // by their numbers of tasks
    size_t tasks = 0;
    size_t extra_tasks = 0;  // active ones beyond the base number of their members
  };
  struct Placement {
    Task task;
    bool stateful = false;
    std::optional<size_t> previous_owner = {};
    std::vector<size_t> with_state = {};  // members, the most recent state first
    std::vector<size_t> holders = {};     // members, the one with the active task first
  };

  void IndexProcesses() {
    std::map<std::string, size_t> indexes;
    for (size_t member = 0; member < assigned_.size(); ++member) {
      const size_t process = indexes.emplace(input_.members[member].member.process, indexes.size()).first->second;
      processes_.resize(indexes.size());
      processes_[process].members.emplace(0, member);
      process_of_.push_back(process);
    }
    for (size_t process = 0; process < processes_.size(); ++process) by_load_.emplace(0, process);
  }

  void IndexTasks() {
    constexpr int64_t kCaughtUp = INT64_MAX;
    std::map<Task, size_t> owners;
    std::map<Task, std::vector<std::pair<int64_t, size_t>>> states;
    for (size_t member = 0; member < assigned_.size(); ++member) {
      const AssignorInput::Candidate& candidate = input_.members[member];
      for (const Task& task : candidate.previous.active) owners[task] = member;
      for (const Task& task : candidate.previous.standby) states[task].emplace_back(kCaughtUp, member);
      for (const auto& [task, offset] : candidate.offsets) states[task].emplace_back(offset, member);
    }
    for (const auto& [id, part] : input_.subtopologies) {
      for (Task task{id, 0}; task.partition < part.tasks; ++task.partition) {
        Placement& placement = placements_.emplace_back(Placement{task, part.stateful});
        if (owners.contains(task)) placement.with_state.push_back(placement.previous_owner.emplace(owners.at(task)));
        std::ranges::sort(states[task], std::greater());
        for (const auto& [offset, member] : states[task]) placement.with_state.push_back(member);
      }
    }
  }

  size_t CountOf(size_t member) const { return assigned_[member].active.size() + assigned_[member].standby.size(); }
  size_t LeastLoadedIn(size_t process) const { return processes_[process].members.begin()->second; }
  double LoadOf(size_t process) const {
    return static_cast<double>(processes_[process].tasks) / static_cast<double>(processes_[process].members.size());
  }

  void Give(Placement& placement, size_t member) {
    const size_t index = process_of_[member];
    Process& process = processes_[index];
    by_load_.erase({LoadOf(index), index});
    process.members.erase({CountOf(member), member});
    (placement.holders.empty() ? assigned_[member].active : assigned_[member].standby).insert(placement.task);
    placement.holders.push_back(member);
    ++process.tasks;
    process.members.emplace(CountOf(member), member);
    by_load_.emplace(LoadOf(index), index);
  }

  // Every member gets the base number of tasks. The remainder is shared among the processes by their sizes.
  void SetQuota(size_t tasks) {
    base_ = tasks / assigned_.size();
    remainder_ = tasks % assigned_.size();
    extra_tasks_ = 0;
    for (Process& process : processes_) {
      process.extra_tasks = static_cast<size_t>(
          std::ranges::count_if(process.members, [this](const auto& member) { return member.first > base_; }));
      extra_tasks_ += process.extra_tasks;
    }
  }

  size_t ExtraTasksFor(const Process& process) const {
    return DivideRoundingUp(remainder_ * process.members.size(), assigned_.size());
  }

  bool TryToGiveActive(Placement& placement, size_t member) {
    if (!placement.holders.empty() || CountOf(member) > base_) return false;
    if (CountOf(member) == base_) {
      Process& process = processes_[process_of_[member]];
      if (extra_tasks_ == remainder_ || process.extra_tasks == ExtraTasksFor(process)) return false;
      ++extra_tasks_;
      ++process.extra_tasks;
    }
    Give(placement, member);
    return true;
  }

  // Finds the tasks that an owner can spare and whose state is on a process with room, as after that one's restart.
  std::set<const Placement*> FindWantedElsewhere(const std::vector<Placement*>& placements) const {
    std::vector<size_t> owned(assigned_.size());
    std::vector<size_t> expected(processes_.size());
    for (const Placement* const placement : placements) {
      if (placement->previous_owner) ++owned[*placement->previous_owner];
      if (!placement->with_state.empty()) ++expected[process_of_[placement->with_state.front()]];
    }
    const auto has_room = [&](size_t process) {
      return expected[process] < base_ * processes_[process].members.size() + ExtraTasksFor(processes_[process]);
    };
    std::set<const Placement*> wanted;
    for (const Placement* const placement : placements) {
      const std::optional<size_t> owner = placement->previous_owner;
      if (!owner || owned[*owner] <= base_) continue;
      const auto taker = std::ranges::find_if(placement->with_state, [&](size_t member) {
        return process_of_[member] != process_of_[*owner] && has_room(process_of_[member]);
      });
      if (taker == placement->with_state.end()) continue;
      --owned[*owner];
      ++expected[process_of_[*taker]];
      wanted.insert(placement);
    }
    return wanted;
  }

  // The stateful tasks come first, with a quota of their own. The others then even out the totals.
  void AssignActiveTasks(bool stateful) {
    std::vector<Placement*> placements;
    for (Placement& placement : placements_) {
      if (placement.stateful == stateful) placements.push_back(&placement);
    }
    SetQuota(stateful ? placements.size() : placements_.size());
    // A member that loses tasks loses the last ones. In the order of partitions, it keeps some of each subtopology.
    std::vector<Placement*> by_partition = placements;
    std::ranges::stable_sort(by_partition, {}, [](const Placement* placement) { return placement->task.partition; });
    const std::set<const Placement*> wanted = FindWantedElsewhere(by_partition);
    std::ranges::stable_partition(by_partition, [&wanted](const Placement* one) { return !wanted.contains(one); });
    for (Placement* const placement : by_partition) {
      if (placement->previous_owner) TryToGiveActive(*placement, *placement->previous_owner);
    }
    for (Placement* const placement : by_partition) {
      for (const size_t member : placement->with_state) {
        if (!TryToGiveActive(*placement, member)) TryToGiveActive(*placement, LeastLoadedIn(process_of_[member]));
      }
    }
    for (Placement* const placement : placements) {
      if (!placement->holders.empty()) continue;
      auto next = by_load_.begin();
      while (!TryToGiveActive(*placement, LeastLoadedIn(next->second))) ++next;
    }
  }

  bool Holds(size_t process, const Placement& placement) const {
    return std::ranges::any_of(placement.holders, [&](size_t holder) { return process_of_[holder] == process; });
  }

  // Counts the rack tags in which `member` equals a holder of the task.
  size_t SharedTags(size_t member, const Placement& placement) const {
    const auto value_of = [this](size_t one, const std::string& tag) -> std::string_view {
      const Tags& tags = input_.members[one].member.tags;
      return tags.contains(tag) ? std::string_view(tags.at(tag)) : std::string_view();
    };
    return static_cast<size_t>(std::ranges::count_if(input_.rack_tags, [&](const std::string& tag) {
      return std::ranges::any_of(placement.holders,
                                 [&](size_t holder) { return value_of(holder, tag) == value_of(member, tag); });
    }));
  }

  // The least loaded of the members that share the fewest rack tags with the task's holders.
  size_t BestForStandby(const Placement& placement) const {
    std::pair<size_t, size_t> best{SIZE_MAX, 0};  // shared tags, member
    size_t compared = 0;
    for (const auto& [load, process] : by_load_) {
      if (Holds(process, placement)) continue;
      const size_t shared = SharedTags(LeastLoadedIn(process), placement);
      if (shared < best.first) best = {shared, LeastLoadedIn(process)};
      if (shared == 0 || ++compared == kProcessesComparedMax) break;
    }
    return best.second;
  }

  void AssignStandbyTasks() {
    const size_t copies = std::min(1 + static_cast<size_t>(input_.standby_replicas), processes_.size());
    const auto stateful = static_cast<size_t>(std::ranges::count(placements_, true, &Placement::stateful));
    const size_t quota = DivideRoundingUp(placements_.size() + stateful * (copies - 1), assigned_.size());
    const auto needs_copy = [copies](const Placement& one) { return one.stateful && one.holders.size() < copies; };
    for (Placement& placement : placements_) {
      for (const size_t member : placement.with_state) {
        if (!needs_copy(placement) || CountOf(member) >= quota || Holds(process_of_[member], placement)) continue;
        if (SharedTags(member, placement) <= SharedTags(BestForStandby(placement), placement)) Give(placement, member);
      }
    }
    for (Placement& placement : placements_) {
      while (needs_copy(placement)) Give(placement, BestForStandby(placement));
    }
  }

  const AssignorInput& input_;
  std::vector<Tasks> assigned_;     // by member
  std::vector<size_t> process_of_;  // by member
  std::vector<Process> processes_;
  std::set<std::pair<double, size_t>> by_load_;  // the processes
  std::vector<Placement> placements_;            // in the order of tasks, so that each subtopology is spread
  size_t base_ = 0;
  size_t remainder_ = 0;
  size_t extra_tasks_ = 0;
};

}  // namespace

std::map<std::string, Tasks> AssignTasks(const AssignorInput& input) {
  if (input.members.empty()) return {};
  return Assignor(input).Run();
}

}  // namespace chronik::streams
