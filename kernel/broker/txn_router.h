// SPDX-License-Identifier: Apache-2.0
// Producer ids, and the way to the transaction coordinators on this broker, as in group_router.h.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/model/partition_ref.h"
#include "kernel/model/topic_requests.h"
#include "kernel/model/transaction_requests.h"
#include "kernel/txn/request.h"

namespace chronik::broker {

class TxnRouter {
 public:
  virtual ~TxnRouter() = default;

  virtual void AllocateProducerId(Callback<Result<model::NewProducerId>> done) = 0;
  virtual std::optional<model::PartitionRef> TransactionCoordinatorOf(const std::string& id) const = 0;
  // Creates `__transaction_state` unless it exists.
  virtual void PrepareTransactions(Callback<Status> done) = 0;
  virtual void ListTransactions(txn::ListTransactions request, Callback<txn::ListTransactionsReply> done) = 0;
  virtual void AskTransactionCoordinator(const std::string& id, txn::Request request, Callback<txn::Response> done) = 0;
  // Past the coordinator, into partitions that this broker leads.
  virtual void WriteMarkers(std::vector<model::TransactionMarker> markers, Callback<model::Errors> done) = 0;
};

}  // namespace chronik::broker
