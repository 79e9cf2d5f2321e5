// SPDX-License-Identifier: Apache-2.0
// What the leader of a partition tells all nodes.
#pragma once

#include <cstdint>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/base/log_loss.h"

namespace chronik::model {

struct LeaderClaim {
  int32_t epoch = 0;
  // The ISR, leader included. These are members, not nodes, so that a node is not mistaken for the disk that it lost.
  std::vector<ReplicaId> in_sync;
  bool read_only = false;      // the only replica cannot write
  bool reconfiguring = false;  // a change of voters is not committed yet, so the ISR may include a future voter
  bool move_stalled = false;   // a reassignment has made no progress for replica_lag_max
  LogLosses losses = {};       // for the group coordinators; nodes before release 0.6.0 cannot read them
  friend bool operator==(const LeaderClaim&, const LeaderClaim&) = default;
};

}  // namespace chronik::model
