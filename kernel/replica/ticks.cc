// SPDX-License-Identifier: Apache-2.0
// When a replica is due: as rarely as its core allows. What passed meanwhile is told to the core before anything else
// is, so that it sees every tick in its place.
#include "kernel/replica/replica.h"

namespace chronik::replica {

void Replica::Tick() { TickBy(1); }

void Replica::TickBy(uint32_t count) {
  if (failed_ || closing_) return;
  if (raft_ && !refused_) {
    out_.Clear();
    raft_->Step(raft::Tick{count}, out_);
    CarryOut();
    RequestLowerFloor();
  }
  transfer_.Tick(count, !refused_);
  repair_.Tick(count);
}

void Replica::OnDue() {
  CatchUpWithTicks();
  UnblockLog();
  machine_.OnTicked();
  MaybeQuiesce();
  Reschedule();
}

void Replica::MaybeQuiesce() {
  if (options_.live_nodes == nullptr || !writable().ok() || !raft_->may_quiesce() || NeedsEveryTick() ||
      !machine_.MayQuiesce())
    return;
  raft::Quiesce quiesce;
  for (const ReplicaId other : Others()) {
    if (!options_.live_nodes->Contains(other.node())) quiesce.silent.push_back(other.node());
  }
  Step(std::move(quiesce));
}

// A replica that nobody relies on has not asked for quiescence, or agreed to it.
void Replica::Wake(const raft::Wake& wake) {
  if (raft_ && !refused_ && !closing_ && raft_->is_relied_on()) Step(wake);
}

std::vector<raft::PeerStatus> Replica::RunningPeers() const {
  std::vector<raft::PeerStatus> peers = raft_->peers();
  if (options_.live_nodes != nullptr)
    std::erase_if(peers,
                  [this](const raft::PeerStatus& peer) { return options_.live_nodes->HasShutDown(peer.peer.node()); });
  return peers;
}

void Replica::ReportLapse() {
  if (options_.live_nodes != nullptr) options_.live_nodes->ReportLapse();
}

void Replica::CatchUpWithTicks() {
  if (!slot_) return;
  if (ready_ && raft_->is_quiet()) machine_.OnQuietUntilNow();
  const uint64_t passed = options_.ticks->now() - std::exchange(ticked_, options_.ticks->now());
  if (passed > 0) TickBy(static_cast<uint32_t>(std::min<uint64_t>(passed, std::numeric_limits<uint32_t>::max())));
}

void Replica::SetAlwaysTicked(bool always) {
  always_ticked_ = always;
  Reschedule();
}

void Replica::Reschedule() {
  if (!slot_) return;
  if (closing_ || !(always_ticked_ || needs_ticks())) return options_.ticks->SetNever(*slot_);
  if (NeedsEveryTick()) return options_.ticks->Set(*slot_, 1, 1);
  // Together with others only while idle. One that steps all the time would pass its beats on the way, be put off to
  // the next round at each, and never be due.
  const uint32_t beats = raft_->ticks_between_beats();
  const bool idle = raft_->soft_state().role == raft::Role::kLeader && beats > options_.raft.heartbeat_ticks;
  options_.ticks->Set(*slot_, raft_->ticks_until_due(), idle ? beats : 1);
}

bool Replica::NeedsEveryTick() const {
  return always_ticked_ || transfer_.active() || damaged() || !raft_ || in_doubt_ != nullptr;
}

// Only groups with other members, or without a leader, need ticks; and one that waits for a repair to start, or for
// the end of its doubt.
bool Replica::needs_ticks() const {
  if (failed_ || refused_) return false;
  if (!raft_) return damaged();
  return !Alone() || repair_.unreadable() || in_doubt_ != nullptr || raft_->soft_state().role != raft::Role::kLeader;
}

// Asked after every step, hence without building the list of members.
bool Replica::Alone() const {
  const raft::Configuration& c = configuration();
  return c.phase == raft::ConfigurationPhase::kStable && c.voters.size() + c.learners.size() == 1;
}

}  // namespace chronik::replica
