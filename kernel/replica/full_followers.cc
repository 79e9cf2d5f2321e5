// SPDX-License-Identifier: Apache-2.0
#include "kernel/replica/full_followers.h"

#include <algorithm>
#include <vector>

#include "kernel/base/mutation.h"
#include "kernel/raft/quorum.h"

namespace chronik::replica {

void FullFollowers::Note(ReplicaId follower, const DiskStatus& status, Instant now) {
  if (full_.empty()) blocked_since_.reset();
  full_.erase(follower);
  if (status.full) full_[follower] = {status, now + kStatusLifetime};
}

bool FullFollowers::CanCommit(const raft::RaftGroup& leader, Offset end, Instant now) const {
  const std::vector<raft::PeerStatus> peers = leader.peers();
  return raft::QuorumHolds(leader.configuration(), [&](ReplicaId voter) {
    if (const auto full = full_.find(voter); full != full_.end() && now < full->second.until)
      return full->second.status.next_offset >= end;
    const auto peer = std::ranges::find(peers, voter, &raft::PeerStatus::peer);
    return peer == peers.end() || peer->recently_active;
  });
}

// A lost election would use up some of the space that the disks have reserved.
bool FullFollowers::CanWin(const raft::RaftGroup& leader, raft::EntryId last) const {
  if (last.index < leader.commit_index()) return false;
  return raft::QuorumHolds(leader.configuration(), [&](ReplicaId voter) {
    if (voter == leader.soft_state().leader) return leader.may_vote_without_tail();
    return full_.contains(voter) && raft::IsUpToDate(last, full_.at(voter).status.last);
  });
}

std::optional<ReplicaId> FullFollowers::ChooseSuccessor(const raft::RaftGroup& leader, Instant now) {
  std::erase_if(full_, [now](const auto& full) { return full.second.until <= now; });
  const bool share_entry_waits = leader.commit_index() < std::min(last_share_entry_, leader.last_index());
  if (CanCommit(leader, leader.next_offset() + (share_entry_waits ? 1 : 0), now) ||
      CHRONIK_MUTANT(records_block_a_full_majority)) {
    blocked_since_.reset();
    return std::nullopt;
  }
  if (!blocked_since_) blocked_since_ = now;
  if (now - *blocked_since_ < kBlockedMax) return std::nullopt;
  for (const auto& [follower, full] : full_) {
    if (!raft::IsVoter(leader.configuration(), follower) || !CanCommit(leader, full.status.next_offset, now) ||
        !CanWin(leader, full.status.last))
      continue;
    blocked_since_.reset();
    return follower;
  }
  return std::nullopt;
}

}  // namespace chronik::replica
