// SPDX-License-Identifier: Apache-2.0
// What the two sides of a transaction ask of each other. The coordinator (a leader of `__transaction_state`) knows
// which partitions a transaction wrote to and how it ended; the leaders of those partitions keep what is not decided
// from read_committed readers, until a marker tells them (KIP-98, KIP-890).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"
#include "kernel/model/transaction_requests.h"

namespace chronik::partition {

// The way from any broker to the coordinator of a transactional id.
class TransactionCoordinators {
 public:
  virtual ~TransactionCoordinators() = default;
  // kNotCoordinator, kCoordinatorLoadInProgress, kConcurrentTransactions: ask again. kInvalidProducerEpoch,
  // kInvalidTransactionState, ...: the producer is told so. `done` runs once on `here`, never inside the call.
  virtual void AskTransaction(ShardId here, model::TransactionQuestion question, Callback<Status> done) = 0;
};

// The way from the coordinator's broker to the leaders of partitions on this broker. Answered once a majority has the
// marker on disk, and, in `__consumer_offsets`, once the group coordinator has applied it. kNotLeader: look again who
// leads.
class TransactionMarkers {
 public:
  virtual ~TransactionMarkers() = default;
  virtual void WriteMarkersHere(ShardId here, std::vector<model::TransactionMarker> markers,
                                Callback<std::vector<std::optional<Error>>> done) = 0;
};

}  // namespace chronik::partition
