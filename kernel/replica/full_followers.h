// SPDX-License-Identifier: Apache-2.0
// A leader's view of the followers whose disks are full.
//
// A full disk still takes the small entries that free space, but not the records before them. Records that no majority
// can store would therefore block the log for good. So the leader rejects new ones, and if the log is blocked already,
// it hands over to a voter that lacks them. They were never acknowledged with acks=all.
#pragma once

#include <chrono>
#include <map>
#include <optional>

#include "kernel/base/clock.h"
#include "kernel/raft/raft.h"
#include "kernel/replica/peers.h"

namespace chronik::replica {

class FullFollowers {
 public:
  // Followers repeat their status every second.
  static constexpr std::chrono::seconds kStatusLifetime{3};
  // Space may come by itself, and a voter that has some may be restarting.
  static constexpr std::chrono::seconds kBlockedMax{3};

  bool empty() const { return full_.empty(); }
  void Note(ReplicaId follower, const DiskStatus& status, Instant now);
  // Whether the leader may append another record.
  bool TakesRecords(const raft::RaftGroup& leader, Instant now) const;
  // Call it now and then. Returns the voter that is to take over without the leader's tail.
  std::optional<ReplicaId> ChooseSuccessor(const raft::RaftGroup& leader, Instant now);

 private:
  struct Full {
    DiskStatus status;
    Instant until;
  };

  // Whether a majority of the voters has the records before `end`, or has room for them.
  bool CanCommit(const raft::RaftGroup& leader, Offset end, Instant now) const;
  bool CanWin(const raft::RaftGroup& leader, raft::EntryId last) const;

  std::map<ReplicaId, Full> full_;
  std::optional<Instant> blocked_since_;
  LogIndex commit_index_;  // at the last call of ChooseSuccessor
};

}  // namespace chronik::replica
