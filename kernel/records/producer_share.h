// SPDX-License-Identifier: Apache-2.0
// Bounds the producer state of a node's partitions together. While they fit, each keeps all its producers. Beyond
// that, a partition that has more than an equal share forgets its idlest ones, so a flood on one topic costs the others
// nothing.
//
// The retry of a forgotten producer is stored twice. So the last quarter of the pool is kept for those that may still
// retry, in whichever partitions they are.
#pragma once

#include <algorithm>
#include <chrono>
#include <utility>

#include "kernel/base/shared_budget.h"
#include "kernel/records/producer_state.h"

namespace chronik::records {

struct ProducerPool {
  static constexpr size_t kBytesPerProducer = 288;  // two map nodes, and its part of a checkpoint
  // Twice librdkafka's default delivery timeout, which is longer than Java's.
  static constexpr std::chrono::minutes kRetryTime{10};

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
  size_t Enforce(ProducerStateTable& table, WallTime now) {
    const size_t before = table.committed_producers();
    pool_.producers.Recount(std::exchange(counted_, before), before);
    const uint64_t limit = pool_.producers.limit();
    Shrink(table, limit - (limit / 4), now - ProducerPool::kRetryTime);
    Shrink(table, limit, WallTime::max());
    return before - counted_;
  }

 private:
  static constexpr uint64_t kShareMin = 16;

  void Shrink(ProducerStateTable& table, uint64_t limit, WallTime idle_since) {
    while (pool_.producers.used() > limit && counted_ > std::max(kShareMin, limit / pool_.producers.users()) &&
           table.ForgetOldest(idle_since)) {
      --counted_;
      pool_.producers.Release(1);
    }
  }

  ProducerPool& pool_;
  size_t counted_ = 0;
};

}  // namespace chronik::records
