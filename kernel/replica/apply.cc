// SPDX-License-Identifier: Apache-2.0
// What follows from commitment: entries are applied in order, those who wait are answered, and checkpoints bound what a
// restart has to apply again.
#include <algorithm>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/base/mutation.h"
#include "kernel/replica/replica.h"

namespace chronik::replica {

using log::Entry;

void Replica::ApplyCommitted() {
  if (applying_ || reading_for_apply_) return;
  applying_ = true;
  const Offset before = high_watermark_;
  while (!failed_ && !state_is_ahead_ && applied_.index < raft_->commit_index()) {
    const LogIndex next = applied_.index + 1;
    const Entry* cached = tail_.At(next);
    if (cached == nullptr) {
      if (!repair_.IsDamaged(next)) ReadForApply(next);  // else it goes on once that is repaired
      break;
    }
    // A copy: what the state machine proposes meanwhile goes into the same memory.
    ApplyOne(Entry(*cached));
  }
  applying_ = false;
  if (high_watermark_ != before) machine_.OnHighWatermark(high_watermark_);
  AfterApply();
}

void Replica::ApplyOne(const Entry& entry) {
  if (entry.meta.is_gap() && entry.meta.first_index() <= applied_.index) {
    Entry rest = entry;
    rest.meta.BeginAt(applied_.index + 1, high_watermark_);
    return ApplyOne(rest);
  }
  CHRONIK_CHECK(entry.meta.first_index() == applied_.index + 1 && entry.meta.base_offset == high_watermark_)
      << "group " << options_.group << ": entry " << entry.meta.index << " at offset " << entry.meta.base_offset
      << " cannot follow entry " << applied_.index << " and offset " << high_watermark_;
  applied_ = entry.meta.id();
  high_watermark_ = entry.meta.next_offset();
  // An entry with a client's state is tiny, and takes as long to replay as a small batch.
  checkpoints_.OnApplied(entry.meta.bytes + (IsClientState(entry.meta.kind) ? sizeof entry : 0));
  machine_.Apply(entry);
}

// After a restart the entries since the last checkpoint are not in memory.
void Replica::ReadForApply(LogIndex next) {
  reading_for_apply_ = true;
  ++operations_;
  ReadStore({.by = log::ReadBy::kIndex,
             .key = static_cast<int64_t>(next.value),
             .end_index = std::min(raft_->commit_index(), durable_) + 1,
             .max_bytes = options_.replay_bytes},
            [this, next](Result<std::vector<Entry>> entries) {
              reading_for_apply_ = false;
              const bool overtaken = applied_.index >= next;  // by a snapshot
              // Repair reads a bad sector again, until it yields or counts as damage.
              const bool unreadable = !entries.ok() && entries.error().code == ErrorCode::kStorage;
              const bool repairable = (repair_.IsDamaged(next) || unreadable) && store_.can_rewrite() && !Alone();
              if (!overtaken && !repairable && (!entries.ok() || entries->empty())) {
                Error why = entries.ok() ? Error{ErrorCode::kStorage, "the store returned nothing"} : entries.error();
                why.message = "cannot read entry " + std::to_string(next.value) + " to apply it: " + why.message;
                FailForGood(std::move(why));
              } else if (!closing_ && !failed_) {
                const Offset before = high_watermark_;
                for (size_t i = 0; entries.ok() && !failed_ && i < entries->size(); ++i) {
                  const raft::EntryMeta& meta = (*entries)[i].meta;
                  if (meta.first_index() <= applied_.index + 1 && applied_.index < meta.index) ApplyOne((*entries)[i]);
                }
                if (high_watermark_ != before) machine_.OnHighWatermark(high_watermark_);
                if (overtaken || !unreadable) ApplyCommitted();
                CompleteWaiters();
                if (refused_ && !failed_ && !reading_for_apply_ && Alone()) machine_.OnReadOnly();
              }
              OperationDone();
            });
}

void Replica::OnRepaired() {
  machine_.OnRepaired();
  if (closing_ || failed_) return;
  if (repair_.start_waits_for() > LogIndex{} && !repair_.IsDamaged(repair_.start_waits_for()))
    ReadConfigurations(repair_.EndWaitToStart());
  if (!raft_) return;
  ApplyCommitted();  // may have waited for them
  CompleteWaiters();
}

void Replica::AfterApply() {
  tail_.Unpin(std::min(durable_, applied_.index));
  const bool confirmed = raft_->leader_is_confirmed() || CHRONIK_MUTANT(ready_before_own_entry);
  const bool ready = raft_->soft_state().role == raft::Role::kLeader && confirmed &&
                     applied_.index >= raft_->commit_index() && !refused_ && !failed_;
  if (ready && !ready_) {
    ready_ = true;
    machine_.OnHighWatermark(high_watermark_);
    machine_.OnReady();
  }
  MaybeCheckpoint();
}

void Replica::CompleteWaiters() {
  Complete(durable_waiters_, durable_, *raft_);
  Complete(commit_waiters_, applied_.index, *raft_);
}

void Replica::Complete(Waiters& waiters, LogIndex reached, const raft::RaftGroup& raft) {
  while (!waiters.empty() && waiters.front().index <= reached) {
    Waiter waiter = std::move(waiters.front());
    waiters.pop_front();
    const std::optional<Term> term = raft.TermAt(waiter.index);
    if (term && *term != waiter.term) {
      waiter.done(Error{ErrorCode::kTimedOut, "leadership changed; the outcome is unknown"});
    } else {
      waiter.done({});
    }
  }
}

void Replica::FailWaiters(const Error& error) {
  for (Waiters* waiters : {&durable_waiters_, &commit_waiters_}) {
    Waiters failed = std::exchange(*waiters, {});
    for (size_t i = 0; i < failed.size(); ++i) failed[i].done(error);
  }
}

// A barrier that passed may still have to wait for entries that are committed and not applied. With nobody to lead,
// none of them passes any more.
void Replica::AnswerBarriers(const std::vector<uint64_t>& passed, const std::vector<uint64_t>& failed) {
  const auto take = [this](uint64_t context) {
    auto found = barriers_.extract(context);
    return found.empty() ? log::DoneCallback([](Status) {}) : std::move(found.mapped());
  };
  for (const uint64_t context : passed) {
    const LogIndex commit = raft_->commit_index();
    commit_waiters_.push_front({commit, raft_->TermAt(commit).value_or(Term{}), take(context)});
  }
  if (!passed.empty()) CompleteWaiters();
  const Error lost{ErrorCode::kNotLeader, "this replica lost its leadership"};
  for (const uint64_t context : failed) take(context)(lost);
  if (!failed_ && !refused_ && !closing_) return;
  auto all = std::exchange(barriers_, {});
  for (auto& [context, done] : all) done(lost);
}

void Replica::MaybeCheckpoint() {
  if (checkpoints_.backlog_bytes() >= options_.checkpoint_every_bytes) WriteCheckpoint();
  if (closing_ || failed_) return;
  checkpoints_.Arm([this] {
    if (!shortage_) WriteCheckpoint();  // a full disk needs its reserve for truncations
    MaybeCheckpoint();
  });
}

Bytes Replica::EncodeState(Bytes local) const {
  Checkpoint checkpoint;
  checkpoint.local = std::move(local);
  checkpoint.applied = applied_;
  checkpoint.next_offset = high_watermark_;
  checkpoint.pulled = raft_->TermAt(applied_.index) != applied_.term;
  for (const raft::ConfigurationAt& row : raft_->configurations().rows()) {
    if (row.index <= applied_.index) checkpoint.configurations.push_back(row);
  }
  checkpoint.state = machine_.EncodeCheckpoint();
  return replica::EncodeCheckpoint(checkpoint);
}

void Replica::WriteCheckpoint() {
  SaveCheckpoint([](const Status&) {});
}

// Not while the state is ahead of the log on disk: a checkpoint vouches for the log up to where it stands.
void Replica::SaveCheckpoint(log::DoneCallback done) {
  if (checkpoint_in_flight_ || refused_ || failed_ || !raft_ || applied_.index > durable_ ||
      raft_->TermAt(applied_.index) != applied_.term)
    return done(Error{ErrorCode::kOverloaded, "no checkpoint can be written now"});
  checkpoint_in_flight_ = true;
  const Bytes local = machine_.EncodeLocalState();
  if (!local.empty()) checkpoints_.SetHasLocalState(true);
  Bytes checkpoint = EncodeState(local);
  checkpoints_.OnCheckpoint(checkpoint.size());
  ++operations_;
  store_.Checkpoint(options_.shard, handle_, std::move(checkpoint),
                    [this, local, applied = applied_.index, done = std::move(done)](const Status& status) mutable {
                      if (status.ok()) checkpoints_.SetHasLocalState(!local.empty());
                      OnCheckpoint(applied, status);
                      done(status);
                      OperationDone();
                    });
}

void Replica::OnCheckpoint(LogIndex applied, const Status& status) {
  checkpoint_in_flight_ = false;
  if (status.ok()) {
    checkpoint_index_ = applied;
    machine_.OnSnapshotTaken();
  } else {
    CHRONIK_LOG(kWarn) << "group " << options_.group << ": checkpoint: " << status.error();
    OnOtherFailed(status.error());
  }
  if (to_install_) return InstallPulled();
  if (!status.ok()) return OnTruncated(status);
  TruncateNow();
}

void Replica::Close(Task done) {
  CHRONIK_CHECK(!closing_) << "a replica is closed twice";
  SetDefersSyncs(false);
  closing_ = true;
  closed_ = std::move(done);
  if (retry_timer_ != 0) executor_.Cancel(std::exchange(retry_timer_, 0));
  catch_ups_.clear();
  checkpoints_.Stop();
  if (checkpoints_.backlog_bytes() > 0) WriteCheckpoint();
  ++operations_;  // so that the callback never runs inside this call
  executor_.Post([this] { OperationDone(); });
}

}  // namespace chronik::replica
