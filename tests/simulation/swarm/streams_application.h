// SPDX-License-Identifier: Apache-2.0
// The stream threads of a streams group, which come, go and stall among the faults. The oracle: once a task has gone to
// another member, its earlier owner commits no offset; and without faults the group becomes stable.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "features/streams/pure/test_member.h"
#include "tests/simulation/swarm/world.h"

namespace chronik::sim::swarm {

class StreamsApplication {
 public:
  static constexpr size_t kThreads = 3;

  explicit StreamsApplication(World& world) : world_(world), client_(world.client) {}

  void Create();
  // Sends a few requests, any of which may fail.
  void Work(size_t index);
  // Without faults: waits for a stable group, and deletes it.
  void Audit();

 private:
  struct Thread {
    streams::TestMember member;
    std::map<streams::Task, Instant> received = {};  // when it heard of each active task
  };
  struct Grant {
    std::string member;
    Instant asked;  // the coordinator made it no earlier
  };

  void Beat(Thread& thread);
  void Commit(const Thread& thread, const streams::Task& task);
  void Leave(Thread& thread);
  std::optional<streams::HeartbeatResponse> Send(streams::HeartbeatRequest request);
  bool RunsAllTasks() const;

  World& world_;
  Client& client_;
  std::vector<Thread> threads_;
  std::map<streams::Task, Grant> grants_;  // the latest of each task
};

}  // namespace chronik::sim::swarm
