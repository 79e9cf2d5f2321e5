// SPDX-License-Identifier: Apache-2.0
// The driver's part of deferred syncs (raft/deferred_sync.cc): which batches are synced all the same, and how a replica
// gets its floor after a crash.
#include <algorithm>

#include "kernel/base/mutation.h"
#include "kernel/raft/recover.h"
#include "kernel/records/batch.h"
#include "kernel/replica/replica.h"

namespace chronik::replica {
namespace {

constexpr std::chrono::seconds kBetweenFloorRequests{3};

}  // namespace

void Replica::SetDefersSyncs(bool on) {
  on = on && store_.can_defer_syncs();
  if (std::exchange(options_.raft.defers_syncs, on) == on) return;
  if (raft_ && TakesWrites()) Step(raft::DeferSyncs{on});
}

// A transaction's commit is synced in another log. If a power cut then took one of its batches, it would not be atomic.
bool Replica::HasTransaction(const std::vector<log::Entry>& entries) {
  return std::ranges::any_of(entries, [](const log::Entry& entry) {
    const auto batch = records::BatchView::Parse(entry.body);
    return !batch.ok() || batch->is_transactional();
  });
}

void Replica::NoteDoubt() {
  raft::Doubt doubt{.term = opened_.bounds.hard_state.term};
  const bool kept_deferred = opened_.kept_deferred && !CHRONIK_MUTANT(crash_counts_as_a_power_cut);
  if (!kept_deferred && !CHRONIK_MUTANT(unsynced_mark_is_ignored)) doubt.unsynced = opened_.bounds.hard_state.unsynced;
  if (options_.request_floor && !CHRONIK_MUTANT(dropped_commit_is_ignored)) doubt.dropped = opened_.dropped;
  if (doubt.unsynced || doubt.dropped) {
    in_doubt_ = std::make_unique<InDoubt>(InDoubt{doubt, {}});
  } else if (!opened_.kept_deferred && !opened_.dropped) {
    store_.ForgetDropped(handle_);  // without a mark, there was no deferred append to lose
  }
}

// The only member of a group has nobody to wait for. It asks all the same, so that its owner reports the possible loss.
void Replica::RequestFirstFloor() {
  if (!in_doubt_ || in_doubt_->requested) return;
  CHRONIK_CHECK(options_.request_floor) << "group " << options_.group << " has deferred syncs, and cannot get a floor";
  options_.raft.awaits_floor |= configuration() != raft::Configuration{{options_.raft.self}, {}};
  if (!options_.raft.awaits_floor && !CHRONIK_MUTANT(power_cut_leaves_groups_ahead))
    opened_.bounds.hard_state.term = raft::TermAfterLoss(in_doubt_->doubt.term);
  in_doubt_->requested = executor_.Now();
  options_.request_floor(in_doubt_->doubt);
}

// The replica whose log set the floor may have lost power since, and then nobody could be elected.
void Replica::RequestLowerFloor() {
  if (!in_doubt_ || !floor_) return;
  if (!raft_->is_below_floor()) {
    store_.ForgetDropped(handle_);
    return in_doubt_.reset();
  }
  const Instant now = executor_.Now();
  if (soft_state().leader != ReplicaId{} || in_doubt_->requested > now - kBetweenFloorRequests) return;
  in_doubt_->requested = now;
  options_.request_floor(in_doubt_->doubt);
}

std::optional<raft::LogReport> Replica::ReportTo(NodeId asker) {
  if (!raft_) return std::nullopt;
  if (TakesWrites() && soft_state().role == raft::Role::kLeader) Step(raft::ForgetProgress{asker});
  return raft_->ReportTo(asker);
}

}  // namespace chronik::replica
