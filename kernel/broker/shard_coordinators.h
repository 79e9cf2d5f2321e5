// SPDX-License-Identifier: Apache-2.0
// One shard's GroupRouter and TxnRouter.
#pragma once

#include <optional>
#include <string>

#include "kernel/broker/group_router.h"
#include "kernel/broker/txn_router.h"
#include "kernel/coordinator/coordinators.h"
#include "kernel/coordinator/transaction_scans.h"

namespace chronik::broker {

class ShardCoordinators final : public GroupRouter, public TxnRouter {
 public:
  ShardCoordinators(controller::Controller& controller, coordinator::Coordinators& coordinators, ShardId here);

  std::optional<model::PartitionRef> CoordinatorOf(const std::string& group) const override;
  void PrepareGroups(Callback<Status> done) override;
  void ListGroups(groups::ListGroups request, Callback<groups::ListGroupsReply> done) override;
  void AskGroup(const std::string& group, groups::Request request, Callback<groups::Response> done) override;

  void AllocateProducerId(Callback<Result<model::NewProducerId>> done) override;
  std::optional<model::PartitionRef> TransactionCoordinatorOf(const std::string& id) const override;
  void WriteMarkers(std::vector<model::TransactionMarker> markers, Callback<model::Errors> done) override;
  void PrepareTransactions(Callback<Status> done) override;
  void ListTransactions(txn::ListTransactions request, Callback<txn::ListTransactionsReply> done) override;
  void AskTransactionCoordinator(const std::string& id, txn::Request request, Callback<txn::Response> done) override;

  // Stops this shard's coordinators, and fails what waits for them.
  void Stop();

 private:
  controller::Controller& controller_;
  coordinator::Coordinators& coordinators_;
  const ShardId here_;
  coordinator::TransactionScans scans_;
};

}  // namespace chronik::broker
