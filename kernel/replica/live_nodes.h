// SPDX-License-Identifier: Apache-2.0
// Node liveness for the quiet replicas of a shard: which other nodes are heard, and a way to wake the quiet replicas on
// those nodes. Shard thread only.
#pragma once

#include <cstdint>
#include <set>

#include "kernel/base/ids.h"

namespace chronik::replica {

class LiveNodes {
 public:
  // The caller then wakes the shard's replicas for that node.
  void Set(NodeId node, bool live) { live ? void(live_.insert(node)) : void(live_.erase(node)); }
  bool Contains(NodeId node) const { return live_.contains(node); }
  // From a node's controlled shutdown until it connects again.
  void SetShutDown(NodeId node, bool down) { down ? void(shut_down_.insert(node)) : void(shut_down_.erase(node)); }
  bool HasShutDown(NodeId node) const { return shut_down_.contains(node); }

  // A replica that quiet ones rely on has stopped doing its part. The node's next pulse tells them.
  void ReportLapse() { ++lapses_; }
  uint64_t lapses() const { return lapses_; }

 private:
  std::set<NodeId> live_;
  std::set<NodeId> shut_down_;
  uint64_t lapses_ = 0;
};

}  // namespace chronik::replica
