// SPDX-License-Identifier: Apache-2.0
// The limits that Fetch and ShareFetch have in common.
#pragma once

#include <algorithm>
#include <chrono>

#include "kernel/api/call.h"
#include "kernel/api/standing.h"

namespace chronik::api {

inline constexpr std::chrono::milliseconds kLongestWait{300000};
inline constexpr int64_t kUsualResponse = 2 << 20;  // decision 20

// One response must not take a client far beyond its quota.
inline uint32_t WithinQuota(const Call& call, uint32_t bytes) {
  const security::Quota* const quota = call.throttle.Find(metadata::QuotaKind::kFetchedBytes);
  return quota != nullptr ? static_cast<uint32_t>(std::min<double>(bytes, quota->limit.per_second)) : bytes;
}

// A client that has to authenticate again, or whose rights may have ended, gets no records. Nor does one that is over
// its quota, or it could escape the wait with a new connection.
inline bool MayHaveRecords(Call& call) {
  const Instant now = call.services.Now(call.shard);
  return !call.session.HasExpired(now) && LeaseCovers(call, now) &&
         !call.throttle.IsInDebt(metadata::QuotaKind::kFetchedBytes);
}

}  // namespace chronik::api
