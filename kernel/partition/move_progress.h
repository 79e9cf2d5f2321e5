// SPDX-License-Identifier: Apache-2.0
// Notices a reassignment whose slowest new replica no longer advances, whatever the cause.
#pragma once

#include <algorithm>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/raft/raft.h"

namespace chronik::partition {

class MoveProgress {
 public:
  void Restart(Instant now) { since_ = now; }

  // Returns for how long no progress was made. `targets` and `in_sync` are ascending.
  Duration Look(Instant now, const std::vector<raft::PeerStatus>& peers, const std::vector<ReplicaId>& targets,
                const std::vector<ReplicaId>& in_sync) {
    LogIndex slowest(UINT64_MAX);
    for (const raft::PeerStatus& peer : peers) {
      if (std::ranges::binary_search(targets, peer.peer) && !std::ranges::binary_search(in_sync, peer.peer))
        slowest = std::min(slowest, peer.match);
    }
    if (slowest != slowest_) since_ = now;
    slowest_ = slowest;
    return now - since_;
  }

 private:
  LogIndex slowest_;
  Instant since_;
};

}  // namespace chronik::partition
