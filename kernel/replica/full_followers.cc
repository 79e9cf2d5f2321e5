// SPDX-License-Identifier: Apache-2.0
#include "kernel/replica/full_followers.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kernel/base/mutation.h"
#include "kernel/raft/quorum.h"

namespace chronik::replica {
namespace {

// A successor goes by the newest configuration in its own log. The blocked tail may have later ones.
const raft::Configuration& ConfigurationAt(const raft::RaftGroup& leader, LogIndex last) {
  return leader.ConfigurationAtIndex(std::clamp(last, leader.commit_index(), leader.last_index()));
}

// The last configuration of a move drops this voter, and is not committed. A successor without the tail needs its
// vote. It hears nothing from the leader, so it stops repeating its status, and its log stays as it is.
bool IsDroppedByTail(const raft::RaftGroup& leader, ReplicaId voter) {
  return raft::IsVoter(ConfigurationAt(leader, leader.commit_index()), voter) &&
         std::ranges::count(raft::Members(leader.configuration()), voter) == 0;
}

}  // namespace

void FullFollowers::Note(ReplicaId follower, const DiskStatus& status, Instant now) {
  if (full_.empty()) blocked_since_.reset();
  full_.erase(follower);
  if (status.full) full_[follower] = {status, now + kStatusLifetime};
}

// If the old voters of a joint configuration store a record and the new ones have no room for it, nobody can be elected
// without it. So while a new voter is full, records wait the round trip that ends the change.
bool FullFollowers::TakesRecords(const raft::RaftGroup& leader, Instant now) const {
  const raft::Configuration& configuration = leader.configuration();
  const auto is_full = [this](ReplicaId voter) { return full_.contains(voter); };
  if (configuration.joint() && std::ranges::any_of(configuration.next_voters, is_full)) return false;
  return CanCommit(leader, leader.next_offset() + 1, now);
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
  return raft::QuorumHolds(ConfigurationAt(leader, last.index), [&](ReplicaId voter) {
    if (voter == leader.soft_state().leader) return leader.may_vote_without_tail();
    return full_.contains(voter) && raft::IsUpToDate(last, full_.at(voter).status.last);
  });
}

std::optional<ReplicaId> FullFollowers::ChooseSuccessor(const raft::RaftGroup& leader, Instant now) {
  std::erase_if(full_,
                [&](const auto& full) { return full.second.until <= now && !IsDroppedByTail(leader, full.first); });
  if (std::exchange(commit_index_, leader.commit_index()) != leader.commit_index()) blocked_since_.reset();
  // A share entry needs room but has no offsets, so any entry that stays uncommitted counts.
  if (commit_index_ == leader.last_index() || CanCommit(leader, leader.next_offset() + 1, now) ||
      CHRONIK_MUTANT(records_block_a_full_majority)) {
    blocked_since_.reset();
    return std::nullopt;
  }
  if (!blocked_since_) blocked_since_ = now;
  if (now - *blocked_since_ < kBlockedMax) return std::nullopt;
  // A longer log may have share entries that would block the successor as well.
  std::optional<ReplicaId> shortest;
  for (const auto& [follower, full] : full_) {
    if (!raft::IsVoter(leader.configuration(), follower) ||
        !raft::IsVoter(ConfigurationAt(leader, full.status.last.index), follower) ||
        !CanCommit(leader, full.status.next_offset, now) || !CanWin(leader, full.status.last))
      continue;
    if (!shortest || !raft::IsUpToDate(full.status.last, full_.at(*shortest).status.last)) shortest = follower;
  }
  if (shortest) blocked_since_.reset();
  return shortest;
}

}  // namespace chronik::replica
