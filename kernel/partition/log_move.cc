// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/log_move.h"

#include <format>

#include "kernel/base/mutation.h"
#include "kernel/partition/write_pause.h"

namespace chronik::partition {
namespace {

constexpr uint64_t kMoveReadBytes = 1 << 20;
constexpr std::chrono::milliseconds kMovePause{20};
constexpr int kHandOversMax = 50;
// A closed replica waits so long for one write to the target.
constexpr std::chrono::seconds kTargetPatience{5};

Error MoveCancelled() { return {ErrorCode::kShuttingDown, "the move was cancelled"}; }

bool Continues(const log::OpenedGroup& log, raft::EntryId last) {
  Term term = log.bounds.previous.term;
  for (const raft::TermStart& row : log.terms) term = row.first_index <= last.index ? row.term : term;
  return log.bounds.previous.index <= last.index && last.index <= log.bounds.last_index && term == last.term;
}

}  // namespace

LogMove::LogMove(ShardState& shard, stores::StoreSet& stores, stores::Store& from, std::shared_ptr<MoveOrder> order,
                 Task reopen, Callback<Status> done)
    : shard_(shard),
      stores_(stores),
      from_(from),
      order_(std::move(order)),
      reopen_(std::move(reopen)),
      done_(std::move(done)) {
  order_->to.Destroy(shard_.id, group(), Then(&LogMove::OpenCopy));
}

// The callback for an operation of the target.
Callback<Status> LogMove::Then(Step next) {
  if (resume_)
    timer_.Start(kTargetPatience, [this] {
      order_->cancelled = true;
      Resume();
    });
  return [this, next](const Status& status) {
    timer_.Cancel();
    if (order_->cancelled) return End(MoveCancelled());
    status.ok() ? (this->*next)() : End(status);
  };
}

void LogMove::Later(Step next) {
  timer_.Start(kMovePause, [then = Then(next)]() mutable { then({}); });
}

void LogMove::OpenCopy() {
  order_->to.Open(shard_.id, group(), true, [this](const Result<log::OpenedGroup>& opened) {
    if (opened.ok()) copy_ = opened->handle;
    Then (&LogMove::CopyCommitted)(StatusOf(opened));
  });
}

void LogMove::CopyCommitted() {
  Partition* const partition = shard_.Find(group());
  replica::Replica& replica = partition->replica();
  if (replica.failed()) return End(Error{ErrorCode::kStorage, "the replica has failed"});
  partition->compaction().SetPaused(true);
  const auto rate = static_cast<double>(order_->bytes_per_second);
  const std::chrono::duration<double> paid = shard_.executor.Now() - read_at_;
  const bool throttled = rate > 0 && paid.count() * rate < static_cast<double>(read_bytes_);
  if (throttled && paid > 5 * kMovePause) caught_up_ = false;
  const bool pausing = WritePause::Find(shard_, group()) != nullptr;  // for an earlier attempt
  if (throttled || pausing || partition->compaction().running() || replica.raft() == nullptr)
    return Later(&LogMove::CopyCommitted);
  if (std::exchange(caught_up_, false)) {
    if (replica.writable().ok() && !replica.writes_refused()) {
      WritePause::Begin(shard_, group());
      return Drain();
    }
    if (++hand_overs_ <= kHandOversMax && partition->replicas().HandOver("it moves to another store"))
      return Later(&LogMove::CopyCommitted);
    return CloseReplica();
  }
  if (last_.index < replica.log_begin().index)
    return BeginAt(replica.log_begin(), replica.first_offset(), &LogMove::CopyCommitted);
  read_at_ = shard_.executor.Now();
  const LogIndex end = std::min(replica.applied().index, replica.durable_index());
  replica.ReadEntries(last_.index + 1, kMoveReadBytes, [this, end](Result<std::vector<log::Entry>> entries) {
    // Retention may have overtaken the copy.
    if (!entries.ok() && entries.error().code != ErrorCode::kOffsetOutOfRange) return End(entries.error());
    if (entries.ok()) entries->resize(order_->to.log().CountToSubmit(*entries));
    caught_up_ = entries.ok() && (entries->empty() || entries->back().meta.index >= end);
    read_bytes_ = 0;
    entries.ok() && !entries->empty() ? Write(*std::move(entries), &LogMove::CopyCommitted)
                                      : Later(&LogMove::CopyCommitted);
  });
}

void LogMove::Drain() {
  WritePause* const pause = WritePause::Find(shard_, group());
  if (pause != nullptr && shard_.Find(group())->replica().writable().ok())
    return pause->IsDrained() ? CloseReplica() : Later(&LogMove::Drain);
  if (pause != nullptr) pause->End();
  Later(&LogMove::CopyCommitted);
}

void LogMove::CloseReplica() {
  awaits_close_ = true;
  reopen_();
}

void LogMove::BeginAt(raft::EntryId previous, Offset offset, Step next) {
  last_ = previous;
  first_ = previous.index + 1;
  order_->copied_bytes = 0;
  order_->to.log().Reset(shard_.id, copy_, previous, offset, {}, Then(next));
}

void LogMove::Write(std::vector<log::Entry> entries, Step next) {
  if (entries.front().meta.first_index() != last_.index + 1)
    return End(Error{ErrorCode::kShuttingDown, "the log was repaired during the move"});
  for (const log::Entry& entry : entries) {
    if (entry.body.size() > order_->to.log().caps().max_entry_bytes)
      return End(Error{ErrorCode::kRecordTooLarge,
                       std::format("the target does not take a batch of {} bytes", entry.body.size())});
    read_bytes_ += entry.body.size();
    order_->copied_bytes += entry.body.size();
  }
  last_ = {entries.back().meta.index, entries.back().meta.term};
  order_->copied_offset = entries.back().meta.next_offset().value;
  order_->to.log().Submit(shard_.id, copy_, {std::nullopt, std::move(entries), true}, Then(next));
}

void LogMove::Finish(uint32_t generation, Task resume) {
  awaits_close_ = false;
  generation_ = generation;
  resume_ = std::move(resume);
  from_.Open(shard_.id, group(), false, [this](Result<log::OpenedGroup> opened) {
    if (!opened.ok()) return End(opened.error());
    source_ = *std::move(opened);
    if (source_.checkpoint_damage) return End(*source_.checkpoint_damage);
    // Only this store knows that a crash may have cost the log entries. The move counts as failed, so that the next
    // attempt waits: a replica that is closed again and again never sees an election to its end.
    if (source_.dropped || (source_.bounds.hard_state.unsynced && !source_.kept_deferred))
      return End(Error{ErrorCode::kLeaderNotAvailable, "the replica has not caught up since a crash"});
    if (Continues(source_, last_) && first_ <= source_.bounds.first_index) return CopyRest();
    End(Error{ErrorCode::kShuttingDown, "the log has begun anew during the move"});
  });
}

void LogMove::CopyRest() {
  if (last_.index == source_.bounds.last_index || CHRONIK_MUTANT(move_forgets_the_tail)) return CopyCheckpoint();
  const log::ReadRequest request{log::ReadBy::kIndex, static_cast<int64_t>(last_.index.value + 1),
                                 source_.bounds.last_index + 1, kMoveReadBytes};
  from_.log().Read(shard_.id, source_.handle, request, [this](Result<std::vector<log::Entry>> entries) {
    if (entries.ok()) entries->resize(order_->to.log().CountToSubmit(*entries));
    if (entries.ok() && !entries->empty()) return Write(*std::move(entries), &LogMove::CopyRest);
    End(entries.ok() ? Error{ErrorCode::kStorage, "the store returned nothing"} : entries.error());
  });
}

void LogMove::CopyCheckpoint() {
  if (source_.checkpoint.empty()) return CutPrefix();
  order_->to.log().Checkpoint(shard_.id, copy_, source_.checkpoint, Then(&LogMove::CutPrefix));
}

void LogMove::CutPrefix() {
  if (first_ == source_.bounds.first_index) return CopyHardState();
  order_->to.log().TruncatePrefix(shard_.id, copy_, source_.bounds.first_index, Then(&LogMove::CopyHardState));
}

// It comes last because a new vote is synced, with all before it, even by a store that syncs at intervals.
void LogMove::CopyHardState() {
  order_->to.log().Submit(shard_.id, copy_, {source_.bounds.hard_state, {}}, Then(&LogMove::CloseCopy));
}

void LogMove::CloseCopy() { order_->to.Close(shard_.id, std::exchange(copy_, nullptr), Then(&LogMove::Switch)); }

void LogMove::Switch() {
  from_.Close(shard_.id, std::exchange(source_.handle, nullptr), [this](const Status&) {
    stores_.Switch(shard_.id, group(), generation_, order_->to.index(), [this](const Status& named) { End(named); });
  });
}

void LogMove::Cancel() {
  order_->cancelled = true;
  if (std::exchange(awaits_close_, false)) End(MoveCancelled());
}

void LogMove::Resume() {
  if (WritePause* const pause = WritePause::Find(shard_, group())) pause->AwaitLeader();
  Task resume = std::exchange(resume_, nullptr);
  if (!resume) return;
  if (source_.handle == nullptr) return resume();
  from_.Close(shard_.id, std::exchange(source_.handle, nullptr),
              [resume = std::move(resume)](const Status&) mutable { resume(); });
}

void LogMove::End(const Status& status) {
  if (Partition* const partition = shard_.Find(group())) partition->compaction().SetPaused(false);
  Resume();
  const auto answer = [this, status](const Status& /*closed*/ = {}) { std::exchange(done_, nullptr)(status); };
  copy_ != nullptr ? order_->to.Close(shard_.id, copy_, answer) : shard_.executor.Post(answer);
}

}  // namespace chronik::partition
