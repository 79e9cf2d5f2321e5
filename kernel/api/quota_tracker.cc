// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/quota_tracker.h"

#include <algorithm>

namespace chronik::api {

Duration QuotaTracker::Charge(const security::Quota& quota, double amount, Instant now) {
  constexpr size_t kFewBuckets = 1024;
  const std::scoped_lock lock(mutex_);
  if (buckets_.size() >= sweep_at_) {
    std::erase_if(buckets_, [now](const auto& entry) { return entry.second.IsFull(now); });
    sweep_at_ = std::max(kFewBuckets, 2 * buckets_.size());
  }
  const auto delay = buckets_[quota.bucket].Take(amount, quota.limit, now);
  return std::chrono::duration_cast<Duration>(std::min<security::TokenBucket::Seconds>(delay, kLongestDelay));
}

}  // namespace chronik::api
