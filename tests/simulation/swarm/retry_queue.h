// SPDX-License-Identifier: Apache-2.0
// A second share group, whose worker fails jobs among the faults. Whenever it has finished its topic, the worker leaves
// or lets its session expire, an operator resets or deletes the group, and all jobs are due again. The oracles are:
//   - never early: no job comes before its delay, or before the pause that follows a committed release;
//   - in the end: every job is accepted or given up, within the limit of deliveries.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "tests/simulation/swarm/world.h"

namespace chronik::sim::swarm {

class RetryQueue {
 public:
  explicit RetryQueue(World& world) : world_(world), client_(world.client) {}

  void Create();
  // A few requests, any of which may fail.
  void Step();
  // Without faults: finishes this round and another one, and marks the topic for deletion.
  void Audit();

 private:
  enum class Phase : uint8_t { kProducing, kWorking, kResetting, kDeleting };

  struct Release {
    uint8_t delivery = 0;
    Instant sent;
  };

  void Produce();
  void Heartbeat(int32_t epoch);
  void Work();
  void CheckNotEarly(Offset offset, uint8_t delivery);
  void EndRoundIfDone();
  void StartOver();
  void Violate(const std::string& what);

  World& world_;
  Client& client_;
  model::PartitionRef ref_;
  std::chrono::milliseconds backoff_{0};
  std::chrono::milliseconds delay_{0};
  Phase phase_ = Phase::kProducing;
  int rounds_ = 0;
  int32_t epoch_ = 0;
  bool assigned_ = false;
  std::map<Offset, Instant> produced_;  // when the request was sent
  // These two are of the present round.
  std::map<Offset, Release> released_;
  std::set<Offset> accepted_;  // also with an unknown outcome
};

}  // namespace chronik::sim::swarm
