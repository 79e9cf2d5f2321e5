// SPDX-License-Identifier: Apache-2.0
// The limits that the fetch session caches of all shards share.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "kernel/base/shared_budget.h"

namespace chronik::api {

// Thread-safe.
struct FetchSessionLimits {
  static constexpr size_t kPartitionsPerSession = 500;  // on average
  static constexpr size_t kBytesPerPartition = 448;     // with the longest topic name

  explicit FetchSessionLimits(size_t sessions_max, size_t bytes_max = SIZE_MAX)
      : sessions(sessions_max),
        partitions(std::min(sessions_max * kPartitionsPerSession, bytes_max / kBytesPerPartition)) {}

  // A cache evicts only its own idle sessions. A client that got no session asks again with its next Fetch, and then
  // meets another cache.
  size_t CacheForNewSession(size_t shard, size_t caches) const { return (shard + refusals) % caches; }

  SharedBudget sessions;
  SharedBudget partitions;
  std::atomic<size_t> refusals{0};
};

}  // namespace chronik::api
