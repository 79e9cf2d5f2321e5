// SPDX-License-Identifier: Apache-2.0
// An amount that all shards of a node draw on. A fixed part for each shard would shrink with every further core, though
// the load is often on a few partitions.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

namespace chronik {

// Thread-safe. It never waits and calls nobody, so a simulation stays deterministic.
class SharedBudget {
 public:
  explicit SharedBudget(uint64_t limit) : limit_(limit) {}

  uint64_t limit() const { return limit_; }
  uint64_t used() const { return used_; }
  uint64_t available() const { return limit_ - std::min(limit_, used()); }
  bool exceeded() const { return used() > limit_; }

  // Takes all of `amount` or nothing.
  bool TryTake(uint64_t amount) { return Take(amount, amount) == amount; }
  uint64_t TakeUpTo(uint64_t amount) { return Take(0, amount); }
  void Release(uint64_t amount) { Recount(amount, 0); }
  // For a user that learns its size afterwards, and so may exceed the limit.
  void Recount(uint64_t before, uint64_t now) {
    if (now != before) used_ += now - before;  // a write would take the cache line from all other cores
  }

  // Users count from Join to Leave.
  void Join() { ++users_; }
  void Leave() { --users_; }
  uint64_t users() const { return users_; }
  uint64_t equal_share() const { return limit_ / std::max<uint64_t>(users(), 1); }

 private:
  uint64_t Take(uint64_t least, uint64_t most) {
    for (uint64_t before = used();;) {
      const uint64_t taken = std::min(most, limit_ - std::min(limit_, before));
      if (taken == 0 || taken < least) return 0;
      if (used_.compare_exchange_weak(before, before + taken)) return taken;
    }
  }

  const uint64_t limit_;
  std::atomic<uint64_t> used_{0};
  std::atomic<uint64_t> users_{0};
};

}  // namespace chronik
