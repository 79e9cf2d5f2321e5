// SPDX-License-Identifier: Apache-2.0
// Goal: assignments are complete and balanced, tasks stay where their state is, and copies are apart.
#include "features/streams/pure/assignor.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace chronik::streams {
namespace {

struct Instances {
  void Add(const std::string& id, const std::string& process, Tags tags = {}) {
    members[id].process = process;
    members[id].tags = std::move(tags);
  }
  // Returns how many active tasks have a new member.
  size_t Assign() {
    AssignorInput input{parts, {}, standby_replicas, rack_tags};
    for (const auto& [id, member] : members) input.members.push_back({id, member, targets[id], offsets[id]});
    const std::map<std::string, Tasks> next = AssignTasks(input);
    size_t moved = 0;
    for (const auto& [id, tasks] : next) {
      for (const Task& task : tasks.active) moved += targets[id].active.contains(task) ? 0u : 1u;
    }
    targets = next;
    return moved;
  }

  std::map<std::string, Layout::Part> parts = {{"0", {6, true}}};
  int32_t standby_replicas = 0;
  std::vector<std::string> rack_tags;
  std::map<std::string, Member> members;
  std::map<std::string, Tasks> targets;
  std::map<std::string, TaskOffsets> offsets;
};

void ExpectCompleteAndBalanced(const Instances& all) {
  std::map<Task, std::vector<std::string>> holders;
  TaskSet active;
  std::set<std::string> processes;
  std::set<size_t> counts;
  std::set<std::ptrdiff_t> stateful_counts;
  for (const auto& [id, tasks] : all.targets) {
    const std::string& process = *processes.insert(all.members.at(id).process).first;
    counts.insert(tasks.active.size());
    stateful_counts.insert(
        std::ranges::count_if(tasks.active, [&](const Task& task) { return all.parts.at(task.subtopology).stateful; }));
    for (const Task& task : tasks.active) EXPECT_TRUE(active.insert(task).second);
    for (const Task& task : tasks.active) holders[task].push_back(process);
    for (const Task& task : tasks.standby) holders[task].push_back(process);
  }
  EXPECT_LE(*counts.rbegin() - *counts.begin(), 1u);
  EXPECT_LE(*stateful_counts.rbegin() - *stateful_counts.begin(), 1);
  for (const auto& [id, part] : all.parts) {
    const size_t copies = part.stateful ? std::min(1 + static_cast<size_t>(all.standby_replicas), processes.size()) : 1;
    for (Task task{id, 0}; task.partition < part.tasks; ++task.partition) {
      EXPECT_TRUE(active.contains(task));
      EXPECT_EQ(holders[task].size(), copies);
      EXPECT_EQ(std::set(holders[task].begin(), holders[task].end()).size(), copies);
    }
  }
}

TEST(StreamsAssignorTest, EveryAssignmentIsCompleteBalancedAndKept) {
  for (uint64_t seed = 0; seed < 200 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937_64 random(seed);
    Instances all;
    all.parts = {{"0", {static_cast<int32_t>(1 + random() % 12), true}},
                 {"1", {static_cast<int32_t>(1 + random() % 5)}}};
    for (int change = 0; change < 15; ++change) {
      const std::string id = std::to_string(random() % 10);
      if (all.members.size() < 2 || all.members.erase(id) == 0) all.Add(id, std::to_string(random() % 4));
      all.standby_replicas = static_cast<int32_t>(random() % 3);
      all.Assign();
      ExpectCompleteAndBalanced(all);
      EXPECT_EQ(all.Assign(), 0u);
    }
  }
}

TEST(StreamsAssignorTest, ANewMemberTakesOnlyItsShare) {
  Instances all;
  all.Add("a", "a");
  all.Add("b", "b");
  all.Assign();
  all.Add("c", "c");
  EXPECT_EQ(all.Assign(), 2u);
}

TEST(StreamsAssignorTest, ASecondProcessGetsTasksEvenIfTheFirstHasAThreadForEach) {
  Instances all;
  all.parts = {{"0", {2}}};
  for (const char* const id : {"a1", "a2"}) all.Add(id, "a");
  all.Assign();
  for (const char* const id : {"b1", "b2"}) all.Add(id, "b");
  EXPECT_EQ(all.Assign(), 1u);
}

TEST(StreamsAssignorTest, AfterARestartTasksGoToTheMostRecentState) {
  Instances all;
  all.parts = {{"0", {2, true}}};
  for (const char* const id : {"a", "b"}) all.Add(id, id);
  all.offsets = {{"a", {{{"0", 0}, 5}, {{"0", 1}, 90}}}, {"b", {{{"0", 0}, 80}}}};
  all.Assign();
  EXPECT_EQ(all.targets["b"].active, (TaskSet{{"0", 0}}));
}

TEST(StreamsAssignorTest, AnInstanceThatReturnsGetsTheTasksWhoseStateItHas) {
  for (const std::string away : {"a", "b", "c"}) {
    Instances all;
    all.parts = {{"0", {9, true}}, {"1", {4}}};
    for (const char* const id : {"a", "b", "c"}) all.Add(id, id);
    all.Assign();
    TaskSet stateful = all.targets[away].active;
    std::erase_if(stateful, [](const Task& task) { return task.subtopology != "0"; });
    all.members.erase(away);
    all.Assign();
    all.Add(away, away);
    for (const Task& task : stateful) all.offsets[away][task] = 100;
    all.Assign();
    EXPECT_TRUE(std::ranges::includes(all.targets[away].active, stateful)) << away;
  }
}

TEST(StreamsAssignorTest, StandbyTasksTakeOverFromALostMember) {
  Instances all;
  all.standby_replicas = 2;
  for (const char* const id : {"a", "b", "c", "d", "e", "f"}) all.Add(id, id);
  all.Assign();
  const auto before = all.targets;
  all.members.erase("a");
  EXPECT_EQ(all.Assign(), 1u);
  const Task lost = *before.at("a").active.begin();
  for (const auto& [id, tasks] : all.targets)
    EXPECT_TRUE(!tasks.active.contains(lost) || before.at(id).standby.contains(lost));
}

TEST(StreamsAssignorTest, RackTagsMoveStandbyTasksToAnotherZone) {
  Instances all;
  all.standby_replicas = 1;
  for (const char* const id : {"a", "b", "c"}) all.Add(id, id, {{"zone", "east"}});
  all.Add("d", "d", {{"zone", "west"}});
  all.Assign();
  all.rack_tags = {"zone"};
  all.Assign();
  EXPECT_EQ(all.targets["d"].active.size() + all.targets["d"].standby.size(), 6u);
}

}  // namespace
}  // namespace chronik::streams
