// SPDX-License-Identifier: Apache-2.0
// Bounds the producer state of a shard's partitions together. While they fit, each keeps all its producers. Beyond
// that, a partition that has more than an equal share forgets its idlest ones, so a flood on one topic costs the others
// nothing.
#pragma once

#include <algorithm>
#include <chrono>
#include <utility>

#include "kernel/records/producer_state.h"

namespace chronik::records {

struct ProducerPool {
  static constexpr size_t kBytesPerProducer = 288;  // two map nodes, and its part of a checkpoint

  size_t producers_max = SIZE_MAX;
  std::chrono::milliseconds expiration = std::chrono::hours(24);
  size_t producers = 0;
  size_t tables = 0;
};

class ProducerShare {
 public:
  explicit ProducerShare(ProducerPool& pool) : pool_(pool) { ++pool_.tables; }
  ~ProducerShare() {
    --pool_.tables;
    pool_.producers -= counted_;
  }
  ProducerShare(const ProducerShare&) = delete;
  ProducerShare& operator=(const ProducerShare&) = delete;

  const ProducerPool& pool() const { return pool_; }

  // Call it after the table has changed. Returns how many producers it forgot.
  size_t Enforce(ProducerStateTable& table) {
    const size_t before = table.committed_producers();
    pool_.producers += before - std::exchange(counted_, before);
    while (pool_.producers > pool_.producers_max &&
           counted_ > std::max(kShareMin, pool_.producers_max / pool_.tables) && table.ForgetOldest()) {
      --counted_;
      --pool_.producers;
    }
    return before - counted_;
  }

 private:
  static constexpr size_t kShareMin = 16;

  ProducerPool& pool_;
  size_t counted_ = 0;
};

}  // namespace chronik::records
