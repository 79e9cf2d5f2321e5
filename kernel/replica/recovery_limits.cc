// SPDX-License-Identifier: Apache-2.0
#include "kernel/replica/recovery_limits.h"

#include <algorithm>
#include <utility>

namespace chronik::replica {

void RecoveryLimits::Set(RecoveryRates rates) {
  const auto set = [](Buckets& buckets, const RecoveryRates::Pair& pair) {
    buckets.all.rate = static_cast<double>(pair.all);
    buckets.throttled.rate = static_cast<double>(pair.throttled);
  };
  const std::scoped_lock lock(mutex_);
  set(send_, rates.send);
  std::erase_if(receive_, [&rates](const auto& node) { return !rates.receive.contains(node.first); });
  for (const auto& [node, pair] : rates.receive) set(receive_[node], pair);
  throttled_groups_ = std::move(rates.throttled_groups);
}

RecoveryStream RecoveryLimits::StreamOf(GroupId group, NodeId to) const {
  const std::scoped_lock lock(mutex_);
  const auto found = throttled_groups_.find(group);
  if (found == throttled_groups_.end()) return {to};
  return {to, found->second.leader, std::ranges::count(found->second.followers, to) != 0};
}

// A bucket holds a tenth of a second's worth at most, so that an idle node does not begin with a flood.
template <class Visit>
void RecoveryLimits::ForEachBucket(const RecoveryStream& stream, Instant now, Visit visit) {
  const auto fill_and_visit = [now, &visit](Bucket& bucket) {
    if (bucket.rate == 0) return;
    const std::chrono::duration<double> passed = std::max(now - bucket.filled, Duration(0));
    bucket.tokens = std::min(bucket.tokens + (bucket.rate * passed.count()), bucket.rate / 10);
    bucket.filled = std::max(bucket.filled, now);
    visit(bucket);
  };
  const std::scoped_lock lock(mutex_);
  fill_and_visit(send_.all);
  if (stream.leader_throttled) fill_and_visit(send_.throttled);
  const auto receiver = receive_.find(stream.to);
  if (receiver == receive_.end()) return;
  fill_and_visit(receiver->second.all);
  if (stream.follower_throttled) fill_and_visit(receiver->second.throttled);
}

Duration RecoveryLimits::Delay(const RecoveryStream& stream, Instant now) {
  double seconds = 0;
  ForEachBucket(stream, now,
                [&seconds](const Bucket& bucket) { seconds = std::max(seconds, -bucket.tokens / bucket.rate); });
  return std::chrono::ceil<Duration>(std::chrono::duration<double>(seconds));
}

void RecoveryLimits::Take(const RecoveryStream& stream, uint64_t bytes, Instant now) {
  ForEachBucket(stream, now, [bytes](Bucket& bucket) { bucket.tokens -= static_cast<double>(bytes); });
}

}  // namespace chronik::replica
