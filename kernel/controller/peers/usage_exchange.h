// SPDX-License-Identifier: Apache-2.0
// Measures this node's NodeUsage every few seconds, sends it to all peers, and keeps theirs.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "kernel/base/timer.h"
#include "kernel/controller/context.h"
#include "kernel/controller/peers/replica_upkeep.h"
#include "kernel/model/node_usage.h"
#include "kernel/planner/traffic_meter.h"

namespace chronik::controller {

class UsageExchange {
 public:
  explicit UsageExchange(Context& context);

  // The node has begun to serve. `upkeep` outlives this.
  void Start(const ReplicaUpkeep& upkeep);
  void Stop() { timer_.Cancel(); }
  void OnPeer(NodeId peer, bool up);
  void SetEveningOut(bool evening_out);

  // The latest that is known, also of a node that is down. Null if there is none.
  const model::NodeUsage* UsageOf(NodeId node) const;

 private:
  using Sizes = std::vector<std::pair<uint64_t, GroupId>>;
  struct Measured {
    std::map<const log::LogStore*, Sizes> sizes;
    std::map<GroupId, uint64_t> client_bytes;
  };

  void Measure();
  void OnMeasured(const std::vector<Measured>& shards);
  void DescribeDisks(const std::vector<Measured>& shards, model::NodeUsage& own) const;
  void Send(NodeId to);

  Context& context_;
  const ReplicaUpkeep* upkeep_ = nullptr;            // from Start on
  std::map<NodeId, model::StorageUsage> announced_;  // until the rest of the usage arrives
  std::map<NodeId, model::NodeUsage> usages_;
  planner::TrafficMeter meter_{context_.settings.balancer.traffic_window};
  Timer timer_;
};

}  // namespace chronik::controller
