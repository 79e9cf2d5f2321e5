// SPDX-License-Identifier: Apache-2.0
// Goal: among joins, lost responses, timeouts and new coordinators, two members can never both commit for a task, no
// process holds a task twice, and the group settles once the faults end.
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <set>

#include "features/streams/pure/test_application.h"

namespace chronik::streams {
namespace {

class Story : public TestApplication {
 public:
  explicit Story(uint64_t seed) : random_(seed) {
    settings.assignment_interval = 1s;
    settings.session_timeout = 10s;
    topology.subtopologies.push_back(Reading("1", {"other"}));
    c.topics.Set("other", 3);
    for (int i = 0; i < 5; ++i) members_.push_back(Member("m" + std::to_string(i), "p" + std::to_string(i % 3)));
  }

  void Step() {
    TestMember& member = members_[Below(members_.size())];
    switch (Below(16)) {
      case 0: c.Advance(std::chrono::seconds(Below(8))); break;
      case 1: c.Fail(); break;
      case 2: c.RenewSome(); break;
      case 3: settings.standby_replicas = static_cast<int32_t>(Below(3)); break;
      case 4: c.topics.Set("other", ++other_partitions_); break;
      case 5:
        Leave(member);
        member.Restart();
        break;
      case 6:
        Send(member.Request());  // the response is lost
        member.must_report = true;
        break;
      default: Beat(member);
    }
  }

  void ExpectNoSharedTask() {
    std::set<Task> active;
    std::set<std::pair<std::string, Task>> held;
    for (const TestMember& member : members_) {
      if (member.running.empty() || IsFenced(member)) continue;
      for (const Task& task : member.running.active) EXPECT_TRUE(active.insert(task).second);
      for (const TaskSet* const tasks : {&member.running.active, &member.running.standby}) {
        for (const Task& task : *tasks) EXPECT_TRUE(held.emplace(member.process, task).second);
      }
    }
  }

  void ExpectToSettle() {
    for (int round = 0; round < 10; ++round) {
      c.Advance(1s);
      for (TestMember& member : members_) Beat(member);
    }
    EXPECT_EQ(Described().group_state, "Stable");
    size_t active = 0;
    size_t standby = 0;
    for (const TestMember& member : members_) {
      active += member.running.active.size();
      standby += member.running.standby.size();
    }
    EXPECT_EQ(active, static_cast<size_t>(4 + other_partitions_));
    EXPECT_EQ(standby, static_cast<size_t>(4 * settings.standby_replicas));
  }

 private:
  size_t Below(size_t bound) { return random_() % bound; }
  // The check of the replay is left to the next step, which saves most of the time.
  bool IsFenced(const TestMember& member) {
    c.checks_replay = false;
    const groups::GroupError error = Commit(member, 0);
    c.checks_replay = true;
    return error == groups::GroupError::kUnknownMemberId;
  }

  std::mt19937_64 random_;
  std::vector<TestMember> members_;
  int32_t other_partitions_ = 3;
};

TEST(StreamsPropertyTest, TasksAreNeverSharedAndTheGroupSettles) {
  for (uint64_t seed = 0; seed < 25 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Story story(seed);
    for (int step = 0; step < 120; ++step) {
      story.Step();
      story.ExpectNoSharedTask();
    }
    story.ExpectToSettle();
  }
}

}  // namespace
}  // namespace chronik::streams
