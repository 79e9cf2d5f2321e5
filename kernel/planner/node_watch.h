// SPDX-License-Identifier: Apache-2.0
// Turns repeated observations of the brokers into the states that the balancer plans with.
#pragma once

#include <cstdint>
#include <map>

#include "kernel/base/clock.h"
#include "kernel/model/balance.h"
#include "kernel/planner/cluster_condition.h"

namespace chronik::planner {

class NodeWatch {
 public:
  enum class Sighting : uint8_t {
    kWorking,
    kRunning,  // it does not work, as far as this node sees, but some node is connected to it
    kNone,
  };

  explicit NodeWatch(const model::BalancerOptions& options) : options_(options) {}

  // Takes all brokers. Returns whether a state has changed.
  bool Observe(const std::map<NodeId, Sighting>& brokers, Instant now);

  const std::map<NodeId, NodeState>& states() const { return states_; }
  bool IsSettled(Instant now) const { return now - changed_ >= options_.delay; }

 private:
  const model::BalancerOptions options_;
  std::map<NodeId, NodeState> states_;
  std::map<NodeId, Instant> gone_since_;
  Instant changed_;
};

}  // namespace chronik::planner
