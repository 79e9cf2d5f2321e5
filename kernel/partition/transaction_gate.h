// SPDX-License-Identifier: Apache-2.0
// Where the first batches of transactions wait until the coordinator said that the partition belongs to them (KIP-890);
// those that the same producer sends meanwhile wait behind, so that their order stays. Shard thread only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/partition/transactions.h"

namespace chronik::partition {

class TransactionGate : public std::enable_shared_from_this<TransactionGate> {
 public:
  // With what the coordinator said, and of which epoch of the producer.
  using Waiter = UniqueFunction<void(const Status&, int16_t epoch)>;

  TransactionGate(Executor& executor, ShardId here, TransactionCoordinators& coordinators)
      : executor_(executor), here_(here), coordinators_(coordinators) {}

  bool empty() const { return asked_.empty(); }
  bool Waits(ProducerId producer) const { return !asked_.empty() && asked_.contains(producer); }
  // Of a producer that does not wait yet.
  void Ask(model::TransactionQuestion question, Waiter waiter);
  // Of one that does.
  void Join(ProducerId producer, Waiter waiter);
  // A marker was appended: what the coordinator was asked before may have been about the transaction that it ended.
  void OnMarker(ProducerId producer);
  void FailAll(const Error& error);

 private:
  struct Asked {
    model::TransactionQuestion question;
    uint64_t number = 0;  // of the question under way
    bool stale = false;
    uint32_t tries = 0;
    std::vector<Waiter> waiters;
  };

  void Send(Asked& asked);
  void OnAnswer(ProducerId producer, uint64_t number, const Status& status);
  void SendLater(ProducerId producer, uint64_t number);

  Executor& executor_;
  const ShardId here_;
  TransactionCoordinators& coordinators_;
  uint64_t last_number_ = 0;
  std::map<ProducerId, Asked> asked_;
};

}  // namespace chronik::partition
