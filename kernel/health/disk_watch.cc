// SPDX-License-Identifier: Apache-2.0
#include "kernel/health/disk_watch.h"

#include <algorithm>

namespace chronik::health {

void DiskWatch::Observe(Duration own, std::vector<Duration> peers, Instant now) {
  std::ranges::sort(peers);
  // The upper median: a hand-over helps only if a majority without this node is fast.
  const bool slow_write = !peers.empty() && own >= kSlowFrom && own >= kSlowFactor * peers[peers.size() / 2];
  if (!slow_write) {
    slow_writes_ = 0;
    if (!slow_ || now - last_slow_write_ < hold_) return;
    slow_ = false;
    recovered_at_ = now;
    return;
  }
  if (slow_writes_ == 0) first_slow_write_ = now;
  slow_writes_ = std::min(slow_writes_ + 1, kSlowWritesMin);
  last_slow_write_ = now;
  if (slow_ || slow_writes_ < kSlowWritesMin || now - first_slow_write_ < kSlowAfter) return;
  const bool relapse = recovered_at_ && now - *recovered_at_ < kHoldMax;
  hold_ = relapse ? std::min<Duration>(2 * hold_, kHoldMax) : kHoldMin;
  slow_ = true;
  own_time_ = own;
  peers_time_ = peers[peers.size() / 2];
}

}  // namespace chronik::health
