// SPDX-License-Identifier: Apache-2.0
// Asks the transaction coordinator, on whichever node it runs, whether a partition belongs to a transaction (KIP-890).
#pragma once

#include "kernel/coordinator/router.h"
#include "kernel/coordinator/txn_host.h"
#include "kernel/partition/transactions.h"

namespace chronik::coordinator {

class TxnVerifier final : public partition::TransactionCoordinators {
 public:
  TxnVerifier(controller::Controller& controller, Router<TxnHost>& transactions);

  void AskTransaction(ShardId here, model::TransactionQuestion question, Callback<Status> done) override;

 private:
  void AskLocally(ShardId here, const model::TransactionQuestion& question, Callback<Status> done);
  void AskRemotely(NodeId leader, const model::TransactionQuestion& question, Callback<Status> done);

  controller::Controller& controller_;
  Router<TxnHost>& transactions_;
};

}  // namespace chronik::coordinator
