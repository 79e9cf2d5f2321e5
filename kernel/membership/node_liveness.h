// SPDX-License-Identifier: Apache-2.0
// Which other nodes are live, judged by their pulses. Quiet Raft groups rely on this instead of their own heartbeats.
//
// A pulse carries an epoch, which changes when the node restarts or one of its replicas lapses (raft::Output::lapsed).
// Every pulse repeats it, so a lost one hides nothing. Time is counted in ticks, so that a process that was paused does
// not blame its peers. Pure: no clock, network or thread.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "kernel/base/ids.h"

namespace chronik::membership {

class NodeLiveness {
 public:
  // A node is silent after more than `patience` ticks without a pulse.
  explicit NodeLiveness(uint32_t patience) : patience_(patience) {}

  // Returns whether the groups on `node` must wake: it was silent, or has another epoch.
  bool OnPulse(NodeId node, uint64_t epoch) {
    const auto [known, added] = live_.try_emplace(node);
    const bool changed = added || known->second.epoch != epoch;
    known->second = {.epoch = epoch};
    return changed;
  }

  // Returns the nodes that have fallen silent with this tick.
  std::vector<NodeId> Tick() {
    std::vector<NodeId> silent;
    for (auto& [node, heard] : live_) {
      if (++heard.ticks_ago > patience_) silent.push_back(node);
    }
    for (const NodeId node : silent) live_.erase(node);
    return silent;
  }

  uint32_t patience() const { return patience_; }

 private:
  struct Heard {
    uint64_t epoch = 0;
    uint32_t ticks_ago = 0;
  };

  uint32_t patience_;
  std::map<NodeId, Heard> live_;
};

}  // namespace chronik::membership
