// SPDX-License-Identifier: Apache-2.0
// The leader's side: proposals, what each follower is sent next, and what a majority has.
#include <algorithm>
#include <utility>

#include "kernel/base/invariant.h"
#include "kernel/base/mutation.h"
#include "kernel/raft/core.h"
#include "kernel/raft/quorum.h"

namespace chronik::raft {

using Impl = RaftGroup::Impl;

namespace {

constexpr size_t kMaxEntriesPerAppend = 4096;
constexpr uint32_t kSmallRing = 8;

}  // namespace

void Impl::OnPropose(const Propose& propose) {
  if (role_ != Role::kLeader) {
    out_->proposed = Error{ErrorCode::kNotLeader, "this replica does not lead the group"};
    return;
  }
  if (transfer_target_ != ReplicaId{} || Removed()) {
    out_->proposed = Error{ErrorCode::kNotLeader, "leadership is being handed over"};
    return;
  }
  uint64_t bytes = 0;
  for (const Propose::Entry& entry : propose.entries) {
    bytes += entry.bytes;
    if (entry.kind != EntryKind::kNoop && entry.kind != EntryKind::kConfiguration) continue;
    out_->proposed = Error{ErrorCode::kInvalidArgument, "entries of this kind are the core's own"};
    return;
  }
  // One is always admitted, or a proposal above the limit could never pass (Redpanda #1503).
  const uint64_t uncommitted = log_.last_index() - std::max(commit(), term_begin_ - 1);
  if ((uncommitted_bytes_ > 0 && uncommitted_bytes_ + bytes > options_.max_uncommitted_bytes) ||
      (uncommitted > 0 && uncommitted + propose.entries.size() > options_.max_uncommitted_entries)) {
    out_->proposed = Error{ErrorCode::kOverloaded, "too much is waiting to be committed"};
    return;
  }
  out_->proposed = Proposed{log_.last_index() + 1, hard_.term, log_.next_offset()};
  if (propose.entries.empty()) return;
  OpenPersist().entries.reserve(propose.entries.size());
  for (const Propose::Entry& e : propose.entries) {
    AppendOwn({log_.last_index() + 1, hard_.term, log_.next_offset(), e.offset_count, e.bytes, e.kind});
  }
  uncommitted_bytes_ += bytes;
  Broadcast();
}

void Impl::Broadcast() {
  for (Progress& peer : peers_) Replicate(peer);
}

// Sends what `peer` may have: entries, or else the news that some are committed.
void Impl::Replicate(Progress& peer) {
  while (SendAppend(peer, false)) {
    if (!peer.replicating()) return;
  }
  if (peer.replicating() && std::min(commit(), peer.match()) > peer.told_commit) SendHeartbeat(peer);
}

// Returns whether an AppendRequest left. Without allow_empty only with entries in it, except for a probe.
bool Impl::SendAppend(Progress& peer, bool allow_empty) {
  const bool held = peer.probing() ? peer.probe_sent()
                                   : peer.reading() || peer.inflight().Full(options_.max_inflight_messages,
                                                                            options_.max_inflight_bytes);
  if (peer.state() == Progress::State::kSnapshot || (held && !allow_empty)) return false;
  if (peer.learner() && HasUnsyncedEntries()) return false;  // see MayDeferSyncs
  const LogIndex previous = peer.next() - 1;
  const std::optional<Term> term = log_.TermAt(previous);
  if (!term) {
    SendSnapshotOffer(peer);
    return false;
  }
  AppendRequest request;
  request.previous = {previous, *term};
  request.previous_next_offset = log_.NextOffsetAfter(previous).value_or(Offset(-1));
  request.commit = commit();
  const bool more = !held && peer.next() <= log_.last_index();
  uint64_t bytes = 0;
  LogIndex end = previous;
  if (more && peer.next() >= log_.window_first()) {
    bytes = CollectEntries(peer, request.entries);
    end = request.entries.back().index;
  } else if (more && peer.replicating()) {
    peer.BeginRead();
    end = request.read_through = log_.last_index();
  } else if (!allow_empty && !peer.probing()) {
    return false;
  }
  if (peer.probing()) {
    peer.SentProbe();
  } else if (!request.entries.empty()) {
    peer.SentEntries(end, bytes);
  }
  peer.told_commit = std::max(peer.told_commit, std::min(commit(), end));
  Send(peer.peer(), std::move(request));
  return true;
}

void Impl::OnEntriesSent(const EntriesSent& sent) {
  Progress* peer = FindPeer(sent.to);
  if (peer == nullptr || !peer->replicating() || peer->next() != sent.previous + 1) return;
  peer->SentEntries(sent.last, sent.bytes);
  Replicate(*peer);
}

uint64_t Impl::CollectEntries(const Progress& peer, std::vector<EntryMeta>& entries) const {
  uint64_t bytes = 0;
  for (LogIndex i = peer.next(); const EntryMeta* entry = log_.Find(i); ++i) {
    if (entries.size() == kMaxEntriesPerAppend) break;
    if (!entries.empty() && bytes + entry->bytes > options_.max_append_bytes) break;
    entries.push_back(*entry);
    bytes += entry->bytes;
  }
  return bytes;
}

void Impl::SendHeartbeat(Progress& peer) {
  // A follower must never be told to commit what it may not have (etcd #17855).
  const LogIndex known = CHRONIK_MUTANT(heartbeat_commits_beyond_match) ? commit() : std::min(commit(), peer.match());
  peer.told_commit = std::max(peer.told_commit, known);
  Send(peer.peer(), HeartbeatRequest{.commit = known, .read_context = barriers_.empty() ? 0 : read_round_});
}

void Impl::SendSnapshotOffer(Progress& peer) {
  if (peer.state() != Progress::State::kSnapshot) peer.BecomeSnapshot();
  // Without one, it is offered when the next heartbeat is answered.
  const Configuration* held = configurations_.ForSnapshotAt(log_.previous().index, commit());
  if (held == nullptr || HasUnsyncedEntries()) return;
  Send(peer.peer(), InstallSnapshot{log_.previous(), log_.previous_next_offset(), *held});
}

void Impl::Beat() {
  if (!barriers_.empty() && barriers_.back().round > read_round_ && Confirmed()) ++read_round_;
  for (Progress& peer : peers_) SendHeartbeat(peer);
}

void Impl::OnAppendResponse(ReplicaId from, const AppendResponse& response) {
  Progress* peer = FindPeer(from);
  if (role_ != Role::kLeader || peer == nullptr) return;
  peer->recently_active = true;
  if (response.rejected) {
    // Its hint and this log's own terms together skip whole terms per round trip (etcd's findConflictByTerm).
    const EntryId agreed = log_.LastNotAbove(response.conflict_hint.index, response.conflict_hint.term);
    if (peer->Refused(response.rejected_index, agreed.index)) Replicate(*peer);
    return;
  }
  const EntryId begin = response.conflict_hint;
  if (response.match > log_.last_index()) {
    // Nobody can have more than the leader, unless the group was recovered without it (recover.cc). An entry of this
    // term is not what its log begins behind, so it finds that out.
    if (begin != EntryId{}) Send(from, AppendRequest{{begin.index, hard_.term}, Offset(-1), {}, commit(), {}});
    return;
  }
  if (begin != EntryId{} && !HasBegin(from, begin)) return;
  if (peer->Accepted(response.match)) AdvanceCommit();
  Replicate(*peer);
  MaybeTransfer(*peer);
}

// Whether the entry behind which a follower's log begins is in this log. It was committed there: if this log has
// another one, the group was recovered without it (recover.cc), and the follower finds that out as soon as it is told.
bool Impl::HasBegin(ReplicaId from, EntryId begin) {
  const std::optional<Term> term = log_.TermAt(begin.index);
  if (term == begin.term) return true;
  // If the entry is gone here, the next heartbeat's answer leads to the offer of a snapshot.
  if (term) Send(from, AppendRequest{{begin.index, *term}, Offset(-1), {}, commit(), {}});
  return false;
}

void Impl::OnHeartbeatResponse(ReplicaId from, const HeartbeatResponse& response) {
  Progress* peer = FindPeer(from);
  if (role_ != Role::kLeader || peer == nullptr) return;
  peer->recently_active = true;
  peer->OnHeartbeatAnswered();
  if (response.read_context <= read_round_) peer->read_round = std::max(peer->read_round, response.read_context);
  if (peer->state() == Progress::State::kSnapshot) {
    SendSnapshotOffer(*peer);  // a small message; the receiver knows whether it is busy with it
  } else if (peer->probing()) {
    SendAppend(*peer, true);
  } else if (!peer->inflight().empty() && !peer->accepted_since_beat) {
    // Something may be lost. If so, the follower refuses whatever follows it, and an empty message follows all.
    SendAppend(*peer, true);
  } else {
    Replicate(*peer);
  }
  peer->accepted_since_beat = false;
  peer->awaits_quiet = !response.quiet;
  QuiesceIfAgreed();
  MaybeTransfer(*peer);  // what asked it to take over may be lost
  AdvanceBarriers();
}

// Commits what a majority has on disk, if it is of this term (paper 5.4.2, LogCabin #44). Deviation from etcd: never
// beyond what is on the own disk, so that readers may take committed entries from there.
void Impl::AdvanceCommit() {
  const LogIndex own = CHRONIK_MUTANT(leader_counts_before_its_disk) ? log_.last_index() : durable_;
  const LogIndex majority = QuorumReached<LogIndex>(configuration(), [this, own](ReplicaId voter) {
    if (voter == options_.self) return own;
    const Progress* peer = FindPeer(voter);
    return peer == nullptr || !CountsForCommit(voter) ? LogIndex{} : peer->match();
  });
  const LogIndex candidate = std::min(majority, own);
  if (candidate <= commit()) return;
  if (log_.TermAt(candidate) != hard_.term && !CHRONIK_MUTANT(commit_counts_old_terms)) return;
  CommitTo(candidate);
  TrimWindow();
  Broadcast();
  AdvanceBarriers();
}

// Keeps the metas that are not committed. A follower that was not sent the others yet is catching up.
void Impl::TrimWindow() {
  log_.ForgetThrough(commit());
  // A group of one may get no ticks, so a burst's memory goes here; what a trickle of proposals needs stays.
  log_.ReleaseMemory(kSmallRing);
  persists_.ReleaseIfEmpty(kSmallRing);
}

Progress* Impl::FindPeer(ReplicaId node) {
  for (Progress& peer : peers_) {
    if (peer.peer() == node) return &peer;
  }
  return nullptr;
}

}  // namespace chronik::raft
