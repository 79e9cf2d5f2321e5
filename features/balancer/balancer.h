// SPDX-License-Identifier: Apache-2.0
// On the metadata's leader, begins the reassignments that planner::PlanBalance proposes. Every node can report on
// the balance, and takes the operators' commands.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "features/balancer/pure/balance.h"
#include "kernel/base/timer.h"
#include "kernel/broker/broker_node.h"
#include "kernel/controller/membership/metadata_client.h"
#include "kernel/controller/peers/node_monitor.h"
#include "kernel/controller/peers/usage_exchange.h"

namespace chronik::balancer {

class Balancer final : public broker::Service {
 public:
  Balancer(broker::BrokerNode& node, const planner::BalanceOptions& options);

  std::string_view name() const override { return "balancer"; }
  void OnServing() override;
  void OnImage(const metadata::MetadataImage& image, const metadata::Effect* effect) override;
  void Stop() override { timer_.Cancel(); }

  // The moves in progress and those that would begin now, even while the balancer is paused.
  void Describe(Callback<Result<model::BalanceReport>> done);
  void Explain(const std::string& topic, PartitionId partition, Callback<Result<model::PlacementReport>> done);
  void SetPaused(bool paused, Duration timeout, Callback<Status> done);
  // Lets the balancer move the partitions that operators have placed: those of one topic, or of all if it is empty.
  void Unpin(const std::string& topic, Duration timeout, Callback<Status> done);
  // Begins to raise the replication factor; 0 is the cluster's default. See planner::PlanMoreReplicas for the errors.
  void AddReplicas(const std::string& topic, size_t replicas, const std::string& principal, Duration timeout,
                   Callback<Status> done);

 private:
  // The inputs of a plan. A plan is not made again while these stay the same.
  struct Inputs {
    std::pair<uint64_t, uint64_t> version;  // ClusterState::version()
    std::map<NodeId, planner::NodeState> nodes;
    std::map<NodeId, std::vector<uint64_t>> disks;  // the homeless replicas, and the percentage of each store
    bool settled = false;
    int64_t traffic_round = 0;  // rates change all the time, so they are looked at a few times a window
    friend bool operator==(const Inputs&, const Inputs&) = default;
  };

  void Tick();
  void Step();
  planner::ClusterCondition Condition() const;
  // Why the balancer begins no moves at all, if so.
  std::optional<model::Obstacle> WhyIdle() const;

  controller::Context& context_;
  controller::MetadataClient& metadata_;
  const controller::NodeMonitor& nodes_;
  controller::UsageExchange& usages_;
  const planner::BalanceOptions options_;
  uint64_t seen_node_changes_ = 0;
  std::optional<Inputs> planned_for_;
  bool evening_out_ = true;  // a new leader finishes what its predecessor may have begun
  Instant traffic_rests_until_;
  bool proposing_ = false;
  bool due_soon_ = false;
  Timer timer_;
};

}  // namespace chronik::balancer
