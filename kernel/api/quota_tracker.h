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
  // A debt is never forgiven, but a client hears from the broker often enough not to time out, and a raised quota
  // applies soon.
  static constexpr std::chrono::seconds kLongestDelay{20};

  // Returns how long the client has to wait.
  Duration Charge(const security::Quota& quota, double amount, Instant now);

 private:
  std::mutex mutex_;
  std::unordered_map<std::string, security::TokenBucket> buckets_;
  size_t sweep_at_ = 0;
};

}  // namespace chronik::api
