// SPDX-License-Identifier: Apache-2.0
// Sends an Order to the leaders that it concerns, and carries out those for the partitions that this node leads.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "features/archive/coordinator_agent.h"
#include "features/archive/freezer.h"
#include "features/archive/messages.h"
#include "features/archive/partition_refill.h"
#include "kernel/broker/broker.h"
#include "kernel/controller/main/controller.h"

namespace chronik::undelete {

class LeaderAgent {
 public:
  LeaderAgent(controller::Controller& controller, const broker::Broker& broker, Freezer& freezer);

  // Shard 0. The reports lack the partitions whose leaders do not answer.
  void AskLeaders(const Order& order, Callback<Reports> done);

  // Shard 0. Reports on every replica of this node; it is done if its manifest has all committed records.
  void AskReplicas(Callback<Reports> done);

  // Shard 0. For an order about groups; fails unless all coordinators have carried it out.
  void AskCoordinators(const Order& order, Callback<Result<GroupOffsets>> done);

  // Shard 0. This node has begun to stop, so no other one may count on it for a majority.
  void OnLeaving() { leaving_ = true; }

  // On the partition's shard.
  void OnClosing(GroupId group) { RefillsBeside(group).erase(group); }

 private:
  using Refills = std::map<GroupId, std::shared_ptr<PartitionRefill>>;

  void Receive(const Order& order, Callback<Reports> done);
  void AskShards(const Order& order, Callback<Reports> done);
  // These run on the partitions' shard.
  Reports CarryOut(const Order& order, const partition::ShardState& shard, const metadata::MetadataImage& image);
  void Refill(partition::Partition& target, PartitionRefill::Source source);
  Refills& RefillsBeside(GroupId group) { return refills_[context_.shards.of(group).id.value]; }

  controller::Controller& controller_;
  controller::Context& context_;
  Freezer& freezer_;
  CoordinatorAgent coordinators_;
  std::vector<Refills> refills_;  // by shard
  bool leaving_ = false;
};

}  // namespace chronik::undelete
