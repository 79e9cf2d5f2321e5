// SPDX-License-Identifier: Apache-2.0
#include "features/telemetry/pure/instances.h"

#include <chrono>

#include "kernel/base/invariant.h"

namespace chronik::telemetry {

protocol::KafkaError Instances::Admit(const Push& push, const Request& request, Instant now) {
  using enum protocol::KafkaError;
  constexpr std::chrono::hours kIntervalMax{1};
  if (push.subscription_id != request.id()) return kUnknownSubscriptionId;
  if (const auto known = by_client_.find(push.client); known != by_client_.end()) {
    const auto& [last, at] = *known->second;
    if (last.terminating) return kInvalidRequest;
    // Clients vary their first interval by half of it.
    const bool early = last.subscription_id == push.subscription_id && now - at < request.interval / 2;
    if (early && !push.terminating) return kThrottlingQuotaExceeded;
    by_age_.erase(known->second);
  }
  by_client_[push.client] = by_age_.insert(by_age_.end(), {push, now});
  while (size() > 1 && (size() > count_max_ || now - by_age_.front().at > kIntervalMax)) {
    by_client_.erase(by_age_.front().last.client);
    by_age_.pop_front();
  }
  CHRONIK_CHECK(by_client_.size() == by_age_.size()) << "a client is missing from one of the two indexes";
  return kNone;
}

}  // namespace chronik::telemetry
