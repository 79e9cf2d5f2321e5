// SPDX-License-Identifier: Apache-2.0
// Deferred syncs: replicas acknowledge records once they are written, as Kafka's do, and sync them soon afterwards.
//
// A power cut can then take entries that a replica has acknowledged. So before it defers a sync, the replica syncs an
// UnsyncedMark with its hard state. If it finds that mark after such a cut, it votes only for logs that reach a Floor,
// and keeps the mark until its own log does. Terms, votes and all other kinds of entries are always synced. Therefore
// the best log that a power cut leaves has every committed entry that any voter still has.
//
// The mark names a witness where it can, so that the replica need not wait for a voter that was down before the crash.
#include <algorithm>

#include "kernel/base/mutation.h"
#include "kernel/raft/core.h"

namespace chronik::raft {

using Impl = RaftGroup::Impl;

namespace {

// An idle replica clears its mark after so many election timeouts, and then need not wait for anybody after a crash.
constexpr uint32_t kIdleTimeouts = 10;

bool Answers(const Progress& peer) { return peer.recently_active || peer.was_active; }

}  // namespace

// A Persist that changes the mark is synced, and so makes all earlier ones durable.
void Impl::DecideOnSync(LogIndex last_before) {
  if (failed_ || (!defers_syncs_ && !hard_.unsynced)) return;
  if (BelowFloor() && !CHRONIK_MUTANT(unsynced_mark_cleared_early)) return;
  const bool adds_records = OnlyAddsRecords(last_before);
  if (adds_records) ticks_without_records_ = 0;
  const bool is_idle = ticks_without_records_ >= kIdleTimeouts * options_.election_ticks;
  std::optional<UnsyncedMark> wanted;
  if (MayDeferSyncs() && !is_idle && (adds_records || hard_.unsynced)) wanted = UnsyncedMark{Witness()};
  if (wanted == hard_.unsynced) {
    if (adds_records) out_->persist.back().may_defer_sync = wanted.has_value();
    return;
  }
  hard_.unsynced = wanted;
  hard_state_dirty_ = true;
  OpenPersist();
  mark_sequence_ = last_sequence_;
}

void Impl::CountTicksWithoutRecords(uint32_t count) {
  if (hard_.unsynced) ticks_without_records_ += std::min(count, kIdleTimeouts * options_.election_ticks);
}

bool Impl::OnlyAddsRecords(LogIndex last_before) const {
  if (!persist_open_ || hard_state_dirty_) return false;
  const std::vector<EntryMeta>& entries = out_->persist.back().entries;
  return !entries.empty() && entries.front().index == last_before + 1 &&
         std::ranges::all_of(entries, [](const EntryMeta& entry) { return entry.kind == EntryKind::kData; });
}

// A learner's log and a pulled snapshot count in no election. If they had entries that all voters then lost, their
// replicas could never follow again. So they get synced entries only.
bool Impl::MayDeferSyncs() const {
  const Configuration& now = configuration();
  const auto pulls_snapshot = [](const Progress& peer) {
    return peer.state() == Progress::State::kSnapshot && Answers(peer);
  };
  return defers_syncs_ && leader_ != ReplicaId{} && now.phase == ConfigurationPhase::kStable && now.learners.empty() &&
         std::ranges::none_of(peers_, pulls_snapshot);
}

// A leader has everything that its followers acknowledge. It has a witness itself if only one follower answers.
NodeId Impl::Witness() const {
  if (role_ != Role::kLeader) return leader_.node();
  if (std::ranges::count_if(peers_, Answers) != 1) return NodeId{};
  return std::ranges::find_if(peers_, Answers)->peer().node();
}

// A leader must not commit an entry that the witness on its disk lacks. While the mark changes, that may be the old
// witness or the new one.
bool Impl::CountsForCommit(ReplicaId peer) const {
  if (done_sequence_ < mark_sequence_) return false;
  return !hard_.unsynced || hard_.unsynced->witness == NodeId{} || hard_.unsynced->witness == peer.node();
}

}  // namespace chronik::raft
