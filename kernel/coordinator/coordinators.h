// SPDX-License-Identifier: Apache-2.0
// All coordinators of a node. It gives each local replica of an internal topic a runtime, and tells that runtime about
// the replica's leadership.
#pragma once

#include "kernel/coordinator/group_host.h"
#include "kernel/coordinator/marker_channel.h"
#include "kernel/coordinator/overrun_exchange.h"
#include "kernel/coordinator/router.h"
#include "kernel/coordinator/txn_host.h"
#include "kernel/coordinator/txn_verifier.h"
#include "kernel/partition/partition_events.h"

namespace chronik::coordinator {

class Coordinators final : public partition::PartitionEvents {
 public:
  // See MarkerChannel for `marker_writer`.
  Coordinators(controller::Controller& controller, partition::TransactionMarkers* marker_writer);

  // Before the node starts. Requests about groups of other types fail. The type of share groups needs both calls.
  void AddGroupType(groups::MakeGroupType make) { features_.types.push_back(std::move(make)); }
  void SendShareOrdersWith(SendShareOrders send) { features_.send_orders = std::move(send); }

  // On the partition's shard.
  void OnOpening(partition::Partition& partition) override;
  void OnClosing(GroupId group) override;
  void OnReady(GroupId group) override;
  void OnLeadershipLost(GroupId group) override;
  void OnOverrun(const Overrun& overrun) override { overruns_.Announce(overrun); }

  // On that shard. Requests that wait in its coordinators get kNotCoordinator.
  void Stop(ShardId shard);

  Router<GroupHost>& groups() { return groups_; }
  Router<TxnHost>& transactions() { return transactions_; }
  MarkerChannel& markers() { return markers_; }
  TxnVerifier& verifier() { return verifier_; }

 private:
  void OnTopicDeleted(const metadata::Topic& topic);
  void OnLosses();

  controller::Controller& controller_;
  GroupFeatures features_;
  OverrunExchange overruns_;
  Router<GroupHost> groups_;
  Router<TxnHost> transactions_;
  MarkerChannel markers_;
  TxnVerifier verifier_;
};

}  // namespace chronik::coordinator
