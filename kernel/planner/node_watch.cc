// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/node_watch.h"

#include <utility>

namespace chronik::planner {

bool NodeWatch::Observe(const std::map<NodeId, Sighting>& brokers, Instant now) {
  std::erase_if(gone_since_, [&brokers](const auto& gone) {
    return !brokers.contains(gone.first) || brokers.at(gone.first) != Sighting::kNone;
  });
  std::map<NodeId, NodeState> states;
  for (const auto& [node, sighting] : brokers) {
    states[node] = sighting == Sighting::kWorking ? NodeState::kWorking : NodeState::kAbsent;
    if (sighting != Sighting::kNone) continue;
    const Instant since = gone_since_.try_emplace(node, now).first->second;
    if (now - since >= options_.dead_node_timeout) states[node] = NodeState::kDead;
  }
  if (states == states_) return false;
  states_ = std::move(states);
  changed_ = now;
  return true;
}

}  // namespace chronik::planner
