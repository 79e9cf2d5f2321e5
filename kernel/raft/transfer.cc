// SPDX-License-Identifier: Apache-2.0
// Handing over leadership (thesis 3.10): the target gets everything, then starts an election at once.
#include "kernel/raft/core.h"

namespace chronik::raft {

using Impl = RaftGroup::Impl;

void Impl::OnTransfer(ReplicaId target) {
  if (role_ == Role::kLeader && target == options_.self) return AbandonTransfer();
  Progress* peer = role_ == Role::kLeader ? FindPeer(target) : nullptr;
  if (peer == nullptr || peer->learner()) {
    out_->transfer_failed = target;
    return;
  }
  if (transfer_target_ != target) AbandonTransfer();
  transfer_target_ = target;
  transfer_elapsed_ = 0;
  Replicate(*peer);
  MaybeTransfer(*peer);
}

// A voter rejects a shorter log because any of its own entries may be committed. A leader can know better. Once it has
// committed in its term, nothing beyond its commit index is committed in that term or before. And with an even number
// of voters any two majorities share two, so another voter rejects a log that lacks a committed entry.
bool Impl::MayVoteWithoutTail() const {
  return role_ == Role::kLeader && !configuration().joint() && configurations_.newest_index() <= commit() &&
         (Confirmed() || configuration().voters.size() % 2 == 0);
}

void Impl::OnTransferWithoutTail(ReplicaId target) {
  OnTransfer(target);
  if (transfer_target_ != target) return;
  if (MayVoteWithoutTail()) votes_without_tail_in_ = hard_.term + 1;
  Send(target, TimeoutNow{});
}

// Only for the very next term: another leader in between could have committed the tail.
bool Impl::VotesWithoutTail(const Message& message, const VoteRequest& request) const {
  return request.transfer && message.term == votes_without_tail_in_ &&
         request.last.index >= std::max(commit(), configurations_.newest_index()) &&
         log_.TermAt(request.last.index) == request.last.term;
}

// Repeated at every sign of life of the target: its request or the target's vote request may be lost. A second one
// finds the target a candidate, or in a newer term.
void Impl::MaybeTransfer(const Progress& peer) {
  if (role_ == Role::kLeader && peer.peer() == transfer_target_ && peer.match() == log_.last_index()) {
    Send(peer.peer(), TimeoutNow{});
  }
}

// A target that does not make it within an election timeout must not keep the group from its work.
void Impl::TickTransfer() {
  if (transfer_target_ != ReplicaId{} && ++transfer_elapsed_ >= options_.election_ticks) AbandonTransfer();
}

void Impl::AbandonTransfer() {
  if (transfer_target_ == ReplicaId{}) return;
  out_->transfer_failed = transfer_target_;
  transfer_target_ = ReplicaId{};
}

// Somebody who has everything takes over at once, so that the group does not wait for a timeout.
void Impl::HandOver() {
  for (const Progress& peer : peers_) {
    if (peer.learner() || peer.match() != log_.last_index()) continue;
    Send(peer.peer(), TimeoutNow{});
    break;
  }
  BecomeFollower(hard_.term, ReplicaId{});
}

}  // namespace chronik::raft
