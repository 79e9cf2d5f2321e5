// SPDX-License-Identifier: Apache-2.0
// The byte rates at which a node feeds replicas that are catching up. All shards draw on the same token buckets, so one
// partition can use a whole rate. A shard takes the lock about once for each message of a megabyte.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <mutex>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/replica/peer_windows.h"

namespace chronik::replica {

// Bytes per second; 0 is no limit.
struct RecoveryRates {
  struct Pair {
    uint64_t all = 0;
    uint64_t throttled = 0;  // for the replicas in `throttled_groups`
  };
  struct Throttled {
    bool leader = false;
    std::vector<NodeId> followers;
  };

  Pair send;
  std::map<NodeId, Pair> receive;  // this node's share of each receiver's rates
  std::map<GroupId, Throttled> throttled_groups;
};

// The transfers that are subject to the same limits.
struct RecoveryStream {
  NodeId to;
  bool leader_throttled = false;
  bool follower_throttled = false;
  friend auto operator<=>(const RecoveryStream&, const RecoveryStream&) = default;
};

// Any thread.
class RecoveryLimits {
 public:
  explicit RecoveryLimits(uint64_t send_rate, uint64_t window_bytes = 32 << 20) : windows_(window_bytes) {
    send_.all.rate = static_cast<double>(send_rate);
  }

  PeerWindows& windows() { return windows_; }

  void Set(RecoveryRates rates);

  RecoveryStream StreamOf(GroupId group, NodeId to) const;
  // The time until none of the stream's buckets is in debt.
  Duration Delay(const RecoveryStream& stream, Instant now);
  void Take(const RecoveryStream& stream, uint64_t bytes, Instant now);

 private:
  struct Bucket {
    double rate = 0;
    double tokens = 0;
    Instant filled;
  };
  struct Buckets {
    Bucket all;
    Bucket throttled;
  };

  // Fills each of the stream's buckets that has a limit, and calls `visit(Bucket&)`.
  template <class Visit>
  void ForEachBucket(const RecoveryStream& stream, Instant now, Visit visit);

  PeerWindows windows_;
  mutable std::mutex mutex_;
  Buckets send_;
  std::map<NodeId, Buckets> receive_;
  std::map<GroupId, RecoveryRates::Throttled> throttled_groups_;
};

}  // namespace chronik::replica
