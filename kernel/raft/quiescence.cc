// SPDX-License-Identifier: Apache-2.0
// Quiescence: an idle group sends no heartbeats and runs no election timers, while its drivers watch the nodes.
//
// The leader asks with a heartbeat, and is quiet once all followers have agreed. Any other input wakes a replica, and a
// follower that wakes by itself tells its leader. Groups that sleep through a failure are the known weakness of this
// scheme (TiKV #16429), so no replica stays quiet for ever: the leader asks again after Options::quiet_ticks, and a
// follower wakes after twice as many.
#include <algorithm>
#include <utility>
#include <variant>

#include "kernel/base/mutation.h"
#include "kernel/raft/core.h"

namespace chronik::raft {

using Impl = RaftGroup::Impl;

// Two election timeouts, so that the checks of the quorum have seen which followers answer.
bool Impl::MayQuiesce() const {
  return role_ == Role::kLeader && options_.quiet_ticks > 0 && quiescence_ == Quiescence::kAwake &&
         idle_elapsed_ >= 2 * options_.election_ticks;
}

// Once a later entry is committed, a majority has it and is awake.
bool Impl::IsReliedOn() const {
  if (role_ != Role::kLeader) return quiescence_ == Quiescence::kQuiet;
  return quiet_index_ != LogIndex{} && quiet_index_ == commit();
}

void Impl::OnQuiesce(const Quiesce& quiesce) {
  if (!MayQuiesce()) return;
  const auto answers = [](const Progress& peer) { return peer.recently_active || peer.was_active; };
  const auto may_rest = [&](const Progress& peer) {
    if (std::ranges::count(quiesce.silent, peer.peer().node()) != 0) return !answers(peer);
    return answers(peer) && peer.replicating() && peer.match() == commit();
  };
  const bool settled = Confirmed() && commit() == log_.last_index() && done_sequence_ == last_sequence_ &&
                       barriers_.empty() && transfer_target_ == ReplicaId{} &&
                       configuration().phase == ConfigurationPhase::kStable;
  if (!settled || !std::ranges::all_of(peers_, may_rest)) return WakeUp(false);
  quiescence_ = Quiescence::kAsked;
  quiet_index_ = commit();
  heartbeat_elapsed_ = 0;
  for (Progress& peer : peers_) {
    peer.awaits_quiet = answers(peer);
    if (peer.awaits_quiet) Send(peer.peer(), HeartbeatRequest{.commit = commit(), .read_context = 0, .quiet = true});
  }
  QuiesceIfAgreed();
}

// The random part keeps groups that went quiet together from being checked together.
void Impl::QuiesceIfAgreed() {
  if (quiescence_ != Quiescence::kAsked || std::ranges::any_of(peers_, &Progress::awaits_quiet)) return;
  quiescence_ = Quiescence::kQuiet;
  quiet_ticks_left_ = options_.quiet_ticks - Random(options_.quiet_ticks / 4 + 1);
  election_elapsed_ = 0;
  heartbeat_elapsed_ = 0;
}

// A request that entries have overtaken does not match the log, and is declined.
bool Impl::FollowQuietly(const HeartbeatRequest& request) {
  if (!request.quiet || options_.quiet_ticks == 0 || request.commit != log_.last_index() ||
      done_sequence_ != last_sequence_)
    return false;
  quiescence_ = Quiescence::kQuiet;
  quiet_ticks_left_ = 2 * options_.quiet_ticks;
  return true;
}

// A leader stays idle, so that its driver can ask again at once.
void Impl::TickQuiet(uint32_t count) {
  quiet_ticks_left_ -= std::min(count, quiet_ticks_left_);
  if (quiet_ticks_left_ > 0) return;
  if (role_ != Role::kLeader) return WakeUp(true);
  quiescence_ = Quiescence::kAwake;
}

void Impl::WakeFor(const Input& input) {
  if (const auto* message = std::get_if<Message>(&input)) {
    const auto* response = std::get_if<HeartbeatResponse>(&message->body);
    if (response != nullptr && (response->quiet || quiescence_ != Quiescence::kQuiet)) return;
    return WakeUp(message->from != leader_);
  }
  if (const auto* lost = std::get_if<PeerLost>(&input)) {
    if (role_ == Role::kLeader || lost->peer == leader_) WakeUp(false);
    return;
  }
  const bool passive = std::holds_alternative<Tick>(input) || std::holds_alternative<StorageDone>(input) ||
                       std::holds_alternative<Quiesce>(input) || std::holds_alternative<Wake>(input);
  if (!passive) WakeUp(role_ != Role::kLeader);
}

void Impl::OnWake(const Wake& wake) {
  if (quiescence_ == Quiescence::kAwake || (wake.silent_ticks > 0 && CHRONIK_MUTANT(silence_wakes_nobody))) return;
  bool concerned = wake.node == NodeId{} || wake.node == leader_.node();
  if (concerned && role_ != Role::kLeader) election_elapsed_ = wake.silent_ticks;
  for (Progress& peer : peers_) {
    if (peer.peer().node() != wake.node) continue;
    concerned = true;
    if (wake.silent_ticks > 0) peer.was_active |= std::exchange(peer.recently_active, false);
  }
  if (concerned) WakeUp(true);
}

// `tell`: the others may still be quiet, and nothing else is about to reach them.
void Impl::WakeUp(bool tell) {
  idle_elapsed_ = 0;
  if (std::exchange(quiescence_, Quiescence::kAwake) == Quiescence::kAwake || !tell) return;
  role_ == Role::kLeader ? Beat() : Send(leader_, HeartbeatResponse{});
}

}  // namespace chronik::raft
