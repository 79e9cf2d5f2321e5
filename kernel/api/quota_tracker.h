// SPDX-License-Identifier: Apache-2.0
// The usage of the client quotas of this broker. A client's connections are on any shards, so all shards share it.
#pragma once

#include <mutex>
#include <string>
#include <unordered_map>

#include "kernel/security/quota_rules.h"

namespace chronik::api {

class QuotaTracker {
 public:
  static constexpr std::chrono::hours kLongestDelay{24 * 24};  // a response has 31 bits for milliseconds

  // Returns how long the client has to wait.
  Duration Charge(const security::Quota& quota, double amount, Instant now);

 private:
  std::mutex mutex_;
  std::unordered_map<std::string, security::TokenBucket> buckets_;
  size_t sweep_at_ = 0;
};

}  // namespace chronik::api
