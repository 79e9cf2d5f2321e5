// SPDX-License-Identifier: Apache-2.0
// A client of validators, topic policies and telemetry subscriptions among the faults. The oracles are:
//   - a bad record is never acknowledged, and a good one never refused for good;
//   - the batches of a connection keep their order while some of them wait for a verdict;
//   - the retry of a stored batch keeps its offset, though the validator would refuse it by then;
//   - a team never gets more partitions than its sum, and an acknowledged subscription is not lost.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tests/simulation/swarm/world.h"

namespace chronik::sim::swarm {

class RuleClient {
 public:
  explicit RuleClient(World& world) : world_(world), client_(world.client) {}

  void Create();
  // A few requests, any of which may fail.
  void Step();
  // Without faults. Marks its topics for deletion.
  void Audit();

 private:
  using Outcomes = std::vector<model::ProduceOutcome>;

  // Sends all batches at once, on one connection. Empty without a response.
  Outcomes Send(const std::vector<std::string>& keys, std::optional<ProducerId> producer = std::nullopt);
  void Pipeline();
  bool RetryStored();
  void GrowTeam();
  void Subscribe();

  World& world_;
  Client& client_;
  model::PartitionRef ref_;
  uint64_t team_partitions_ = 0;                       // acknowledged ones
  std::vector<metadata::ResourceName> subscriptions_;  // likewise
};

}  // namespace chronik::sim::swarm
