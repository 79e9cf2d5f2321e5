// SPDX-License-Identifier: Apache-2.0
// Bounds the producer state of a node's partitions together. While they fit, each keeps all its producers. Beyond
// that, a partition that has more than an equal share forgets its idlest ones, so a flood on one topic costs the others
// nothing.
#pragma once

#include <algorithm>
#include <chrono>
#include <utility>

#include "kernel/base/shared_budget.h"
#include "kernel/records/producer_state.h"

namespace chronik::records {

struct ProducerPool {
  static constexpr size_t kBytesPerProducer = 288;  // two map nodes, and its part of a checkpoint

  SharedBudget producers{UINT64_MAX};  // its users are the partitions
  std::chrono::milliseconds expiration = std::chrono::hours(24);
};

class ProducerShare {
 public:
  explicit ProducerShare(ProducerPool& pool) : pool_(pool) { pool_.producers.Join(); }
  ~ProducerShare() {
    pool_.producers.Leave();
    pool_.producers.Release(counted_);
  }
  ProducerShare(const ProducerShare&) = delete;
  ProducerShare& operator=(const ProducerShare&) = delete;

  const ProducerPool& pool() const { return pool_; }

  // Call it after the table has changed. Returns how many producers it forgot.
  size_t Enforce(ProducerStateTable& table) {
    const size_t before = table.committed_producers();
    pool_.producers.Recount(std::exchange(counted_, before), before);
    while (pool_.producers.exceeded() && counted_ > std::max(kShareMin, pool_.producers.equal_share()) &&
           table.ForgetOldest()) {
      --counted_;
      pool_.producers.Release(1);
    }
    return before - counted_;
  }

 private:
  static constexpr uint64_t kShareMin = 16;

  ProducerPool& pool_;
  size_t counted_ = 0;
};

}  // namespace chronik::records
