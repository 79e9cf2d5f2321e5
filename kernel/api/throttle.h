// SPDX-License-Identifier: Apache-2.0
// The quotas of one request. A client that exceeds one is answered at once with a throttle time, and its connection
// takes no request for that long (KIP-219).
#pragma once

#include <cstdint>
#include <string_view>

#include "kernel/api/services.h"
#include "kernel/security/session.h"

namespace chronik::api {

class Throttle {
 public:
  Throttle(Services& services, ShardId shard, security::Session& session)
      : services_(&services), shard_(shard), session_(&session) {}

  // Looks the client's quotas up.
  void Begin(const metadata::MetadataImage& image, std::string_view client_id);
  // Null if the client has no such quota.
  const security::Quota* Find(metadata::QuotaKind kind) const;

  bool IsInDebt(metadata::QuotaKind kind) const;
  void Charge(metadata::QuotaKind kind, double amount);
  // Charges partitions that are created or deleted. If the client knows THROTTLING_QUOTA_EXCEEDED (`strict`) and is
  // in debt, returns false instead, and the change must not be made (KIP-599).
  bool AdmitMutations(int64_t partitions, bool strict);

  Duration delay() const { return delay_; }
  int32_t delay_ms() const {
    return static_cast<int32_t>(std::chrono::ceil<std::chrono::milliseconds>(delay_).count());
  }

 private:
  Services* services_;
  ShardId shard_;
  security::Session* session_;
  const security::ClientQuotas* quotas_ = nullptr;  // the session's
  Duration delay_{};
};

inline Error MutationsThrottled() { return {ErrorCode::kThrottled, "the client exceeds its controller_mutation_rate"}; }

}  // namespace chronik::api
