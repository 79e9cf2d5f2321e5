// SPDX-License-Identifier: Apache-2.0
// Queues the messages of one shard for followers that are far behind, so that they do not take disk and network from
// producers when a replica moves, or a node comes back that missed everything.
//
// A caller goes on at once while its buckets are not in debt, and says afterwards how much it took. The others wait in
// order, each stream by itself. Shard thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>

#include "kernel/base/function.h"
#include "kernel/base/timer.h"
#include "kernel/replica/recovery_limits.h"

namespace chronik::replica {

class RecoveryThrottle {
 public:
  // `limits` outlives this.
  RecoveryThrottle(Executor& executor, RecoveryLimits& limits)
      : executor_(executor), limits_(limits), timer_(executor) {}

  // Runs `go` now, or later in its turn. `who` can take it back.
  void Ask(const void* who, GroupId group, NodeId to, Task go);
  void Took(GroupId group, NodeId to, uint64_t bytes) {
    limits_.Take(limits_.StreamOf(group, to), bytes, executor_.Now());
  }
  void Forget(const void* who);
  PeerWindows& windows() { return limits_.windows(); }

 private:
  struct Waiting {
    const void* who;
    Task go;
  };

  void ServeNext();
  void WaitForTokens();

  Executor& executor_;
  RecoveryLimits& limits_;
  Timer timer_;
  std::map<RecoveryStream, std::deque<Waiting>> waiting_;  // no queue is empty
  RecoveryStream last_served_;
};

}  // namespace chronik::replica
