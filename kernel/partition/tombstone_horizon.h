// SPDX-License-Identifier: Apache-2.0
// Decides up to which entry a replica may drop tombstones.
//
// Replicas compact independently, and copy entries from each other to catch up or to repair. A replica could thus get a
// value from one and miss its tombstone at another. So a tombstone stays until every member, learners included, has
// compacted past it, and none has the values that it deletes. All must say so under the same configuration: a member
// that joins later then finds no such value to copy.
#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include "kernel/replica/peers.h"

namespace chronik::partition {

class TombstoneHorizon {
 public:
  void Note(ReplicaId from, const replica::CompactionStatus& status) { statuses_[from] = status; }

  // Returns the first entry whose tombstones have to stay. With `settled`, the first that must not become a gap.
  LogIndex Compute(const replica::CompactionStatus& own, const std::vector<ReplicaId>& others,
                   LogIndex replica::CompactionStatus::* position = &replica::CompactionStatus::compacted) {
    std::erase_if(statuses_,
                  [&](const auto& known) { return known.second.configuration_crc != own.configuration_crc; });
    LogIndex horizon = own.*position;
    for (const ReplicaId other : others) {
      const auto known = statuses_.find(other);
      horizon = known != statuses_.end() ? std::min(horizon, known->second.*position) : LogIndex{};
    }
    return horizon;
  }

 private:
  std::map<ReplicaId, replica::CompactionStatus> statuses_;
};

}  // namespace chronik::partition
