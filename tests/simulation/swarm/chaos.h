// SPDX-License-Identifier: Apache-2.0
// The first part of a swarm run: short faults and commands at random, which overlap each other, under traffic.
#pragma once

#include <array>
#include <cstdint>

#include "tests/simulation/brokers/faults.h"
#include "tests/simulation/swarm/traffic.h"

namespace chronik::sim::swarm {

class Chaos {
 public:
  Chaos(World& world, Traffic& traffic);

  // Returns once everything has healed.
  void Run(Duration duration);
  const std::array<uint64_t, kFaults>& counts() const { return faults_.counts(); }

 private:
  void StartDiskFaults();
  void StartSinkFaults();
  void Watch();
  void Heal();

  World& world_;
  Traffic& traffic_;
  brokers::Oracle oracle_{world_.cluster};
  brokers::OldCopies copies_{world_.cluster, false};
  brokers::Faults faults_;
  bool watching_ = true;
};

}  // namespace chronik::sim::swarm
