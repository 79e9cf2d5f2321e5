// SPDX-License-Identifier: Apache-2.0
// Reads the logs in which a store has found damage at its start, at once and at full speed, so that each damaged entry
// is repaired (replica/repair.h) without waiting for the scrubber. Shard thread only.
#pragma once

#include <map>

#include "kernel/base/timer.h"
#include "kernel/partition/shard_state.h"

namespace chronik::partition {

class DamageScanner {
 public:
  explicit DamageScanner(ShardState& shard) : shard_(shard), timer_(shard.executor) {}

  // A replica has been opened. `first_damaged` is 0 if its store knows of no damage.
  void OnOpened(GroupId group, LogIndex first_damaged);
  // Some of that log has not been read successfully yet.
  bool Suspects(GroupId group) const { return scans_.contains(group); }
  // Before the shard's partitions close.
  void Stop();

 private:
  struct Scan {
    LogIndex next;
    bool reading = false;
  };

  void ResumeAll();
  void ReadNext(GroupId group);

  ShardState& shard_;
  std::map<GroupId, Scan> scans_;
  Timer timer_;
};

}  // namespace chronik::partition
