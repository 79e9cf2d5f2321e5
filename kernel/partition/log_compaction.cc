// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/log_compaction.h"

#include <algorithm>
#include <utility>

#include "kernel/base/crc32c.h"
#include "kernel/base/log.h"
#include "kernel/base/mutation.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/records/validate.h"

namespace chronik::partition {
namespace {

using log::Entry;

constexpr uint64_t kReadBytes = 256 << 10;
constexpr uint64_t kRewriteBytes = 32 << 20;  // a store may copy a whole segment for one call
// Others are compacted meanwhile; longer after each failure in a row.
constexpr Duration kAfterFailure = std::chrono::seconds(15);
constexpr Duration kAfterFailures = std::chrono::minutes(10);
constexpr int kRestPerWork =
    3;  // beside producers a pass takes a quarter of the shard's time, or half if it is overdue
// The cleaner looks at every partition after each pass of any of them.
constexpr Duration kBetweenQuestions = std::chrono::milliseconds(250);
constexpr LogIndex kOnlyStatus{1};  // as CompactionStatus::wanted, it asks for no pass

}  // namespace

LogCompaction::LogCompaction(PartitionContext& context, const PartitionArchive& archive)
    : context_(context),
      executor_(context.executor),
      name_(context.name()),
      replica_(context.replica),
      producers_(context.state.mutable_producers()),
      shares_(context.state.shares()),
      settings_(context.settings),
      archive_(archive),
      internal_(metadata::IsInternalTopic(context.topic)) {}

// Coordinators act on markers, and cut their logs themselves (decision 14).
bool LogCompaction::FormsGaps() const { return !internal_ && replica_.store().has_gaps(); }

// A crash may undo the rewrites of other stores, so their progress is not kept.
Bytes LogCompaction::EncodeProgress() const { return progress_.cleared ? progress_.Encode() : Bytes(); }

void LogCompaction::RestoreProgress(ByteView state) {
  if (!FormsGaps()) return;
  progress_ = CompactionProgress::Decode(state);
  settled_ = progress_.compacted;
}

void LogCompaction::SaveProgress() {
  if (!progress_.cleared || replica_.writes_refused() || !std::exchange(unsaved_, false)) return;
  replica_.SaveCheckpoint([this, saved = progress_.compacted](const Status& status) {
    unsaved_ |= !status.ok();
    if (status.ok()) settled_ = std::min(saved, progress_.compacted);
  });
}

void LogCompaction::Applied(const Entry& entry) {
  const bool is_batch = entry.meta.kind == raft::EntryKind::kData;
  if (!is_batch && entry.meta.kind != raft::EntryKind::kShare) return;
  const bool known = progress_.compacted != LogIndex{};
  if (known && progress_.dirty_bytes == 0) progress_.dirty_since = context_.AgreedNow();
  if (!known && is_batch && entry.meta.base_offset == replica_.first_offset()) BeginWith(entry);
  progress_.dirty_bytes += entry.meta.bytes;
}

void LogCompaction::StartOver() {
  progress_ = {};
  horizon_ = {};
  wanted_ = settled_ = {};
  archived_stable_ = sampled_stable_ = sampled_end_ = {};
  sampled_at_ = {};
  ended_ = pass_ != nullptr;
}

// With its own time: those who restart more often than a lag lasts would else never compact.
void LogCompaction::BeginWith(const Entry& oldest) {
  first_seen_ = context_.AgreedNow();
  progress_.dirty_since = std::min(first_seen_, WallTime(std::chrono::milliseconds(oldest.max_timestamp)));
}

void LogCompaction::FindOldest() {
  replica_.FindEntry(log::ReadBy::kTimestamp, 0, [this](const Result<std::optional<Entry>>& oldest) {
    if (!progress_.dirty_since && oldest.ok() && *oldest)
      BeginWith(**oldest);  // else nothing is known to be committed yet
  });
}

// A store that cannot compact keeps each tombstone with the values that it deletes, so it only needs to have it. The
// tier is never compacted.
//
// A consumer may have read a value here just before a pass took it out, and has delete.retention.ms to reach its
// tombstone. That time began long ago if the tombstone came from another replica, so a pass counts only after it.
replica::CompactionStatus LogCompaction::OwnStatus() const {
  LogIndex compacted =
      replica_.can_rewrite() ? progress_.compacted : std::min(replica_.applied().index, replica_.durable_index()) + 1;
  if (replica_.damaged() || (archive_.holds_tombstones() && !CHRONIK_MUTANT(tombstones_forget_the_tier)))
    compacted = {};
  const bool waits = replica_.can_rewrite() && !replica_.Alone() && !CHRONIK_MUTANT(tombstones_forget_readers);
  return {waits ? std::min(compacted, progress_.markers_expired) : compacted,
          {},
          Crc32c(raft::EncodeConfiguration(replica_.raft()->configuration())),
          std::min(compacted, settled_)};
}

void LogCompaction::OnStatus(ReplicaId from, const replica::CompactionStatus& status) {
  if (replica_.raft() == nullptr || replica_.closing() || std::ranges::count(replica_.Others(), from) == 0) return;
  horizon_.Note(from, status);
  if (status.wanted != kOnlyStatus) wanted_ = std::max(wanted_, status.wanted);
  if (status.wanted != LogIndex{}) replica_.Send(from, OwnStatus());
}

LogIndex LogCompaction::FirstKeptTombstone() {
  const auto others = CHRONIK_MUTANT(tombstones_forget_other_replicas) ? std::vector<ReplicaId>() : replica_.Others();
  return horizon_.Compute(OwnStatus(), others);
}

LogIndex LogCompaction::SettledEverywhere() {
  const auto others = CHRONIK_MUTANT(markers_forget_other_replicas) ? std::vector<ReplicaId>() : replica_.Others();
  return horizon_.Compute(OwnStatus(), others, &replica::CompactionStatus::settled);
}

void LogCompaction::AskOthers(LogIndex wanted) {
  replica::CompactionStatus status = OwnStatus();
  status.wanted = wanted;
  for (const ReplicaId other : replica_.Others()) replica_.Send(other, status);
}

// Tombstones go with the passes that new records cause, and get one of their own only when those have paused. Asks the
// other replicas if the answer depends on them, for all tombstones at once.
bool LogCompaction::TombstonesCanGo(WallTime now) {
  if (!progress_.tombstones || now <= progress_.tombstones->due) return false;
  if (progress_.tombstones->index < FirstKeptTombstone())
    return now < last_pass_ || (now - last_pass_).count() > settings_.delete_retention_ms;
  AskOthers(progress_.compacted);
  return false;
}

// Likewise. Also true if the last pass formed no gaps, as before cluster version 4, and has to be repeated.
bool LogCompaction::LeftoversCanGo() {
  if (!FormsGaps() || !progress_.HasLeftoversToMerge(replica_.log_bytes(), producers_.committed_producers()))
    return false;
  if (!progress_.cleared || progress_.compacted <= SettledEverywhere()) return true;
  AskOthers(progress_.compacted);
  again_ = executor_.Now() + kBetweenQuestions;
  return false;
}

// A restore aborts the transactions that the archive does not have whole, so their records must not supersede others.
// Their other partitions are not awaited beyond max.compaction.lag.ms, which two samples share. Nor may a late horizon
// keep a disk full; the archive then keeps the chunks from before the compaction.
void LogCompaction::NoteArchivedTransactions() {
  const WallTime now = context_.AgreedNow();
  sampled_at_ = std::min(sampled_at_, now);  // the clock may have been ahead
  const auto is_archived = [&] {
    const bool cannot_wait = (replica_.disk_full() && archive_.horizon_is_late()) ||
                             (now - sampled_at_).count() >= settings_.max_compaction_lag_ms / 2;
    return !archive_.enabled() ||
           (sampled_end_ <= archive_.manifest().end.offset && (sampled_at_ < archive_.horizon() || cannot_wait));
  };
  if (!is_archived()) return;
  archived_stable_ = sampled_stable_;
  if (sampled_end_ == replica_.high_watermark()) return;
  sampled_at_ = now;
  sampled_end_ = replica_.high_watermark();
  sampled_stable_ = producers_.transactions().LastStableOffset(sampled_end_);
  if (is_archived()) archived_stable_ = sampled_stable_;
}

double LogCompaction::Urgency() {
  if (!settings_.compact || pass_ || unreadable_ || !replica_.can_rewrite() || replica_.failed() || replica_.closing())
    return 0;
  if (replica_.damaged() || replica_.raft() == nullptr) return 0;  // until it is repaired, or has started
  const WallTime now = context_.AgreedNow();
  progress_.ExpireMarkers(settings_, now);
  SaveProgress();
  if (paused_ || executor_.Now() < again_ || archive_.holds_compaction()) return 0;
  NoteArchivedTransactions();
  const uint64_t log_bytes = replica_.log_bytes();
  if (!progress_.dirty_since && progress_.DirtyBytes(log_bytes) > 0) FindOldest();
  if (progress_.dirty_since > now) progress_.dirty_since = now;  // the clock may have been ahead
  first_seen_ = std::min(first_seen_, now);
  double urgency = progress_.Urgency(settings_, log_bytes, now);
  overdue_ = urgency > 1;
  if (!overdue_ && progress_.dirty_since && IsOpenSegment(*progress_.dirty_since, progress_.DirtyBytes(log_bytes), now))
    urgency = 0;
  goal_ = replica_.applied().index + 1;
  const bool tombstones_can_go = TombstonesCanGo(now);
  if (urgency > 0) return urgency;
  // A pass that took in new records would find new tombstones, and make the others follow, and so on without end.
  goal_ = std::max(progress_.compacted, std::min(wanted_, goal_));
  if (tombstones_can_go || progress_.compacted < goal_) return 1;
  constexpr double kLeastUrgent = 0.001;
  return LeftoversCanGo() ? kLeastUrgent : 0;
}

uint64_t LogCompaction::MapBytes() const {
  const int64_t records = replica_.high_watermark() - std::max(progress_.compacted_offset, replica_.first_offset());
  return records::OffsetMap::BytesFor(goal_ > progress_.compacted && records > 0 ? static_cast<uint64_t>(records) : 0);
}

void LogCompaction::Run(Memory memory, Task done) {
  CHRONIK_CHECK(!pass_) << "two passes over " << name_;
  pass_ = std::make_unique<Pass>();
  pass_->memory = memory;
  pass_->done = std::move(done);
  pass_->now = context_.AgreedNow();
  pass_->next = progress_.compacted;
  pass_->end = goal_;
  pass_->end_offset = progress_.compacted_offset;
  pass_->dirty_bytes = progress_.dirty_bytes = progress_.DirtyBytes(replica_.log_bytes());
  pass_->keys.emplace(memory.map_bytes, memory.seed);
  pass_->clears = FormsGaps();
  if (!overdue_) pass_->segments.emplace();
  if (goal_ <= replica_.applied().index) pass_->left_since = progress_.dirty_since.value_or(pass_->now);
  pass_->keeps_tombstones_from = FirstKeptTombstone();
  if (pass_->clears) AskOthers(kOnlyStatus);
  ended_ = false;
  LearnKeys();
}

void LogCompaction::Stop() {
  ended_ = true;
  if (timer_ == 0) return;  // what was asked of the log is still to be answered
  executor_.Cancel(std::exchange(timer_, 0));
  Finish({});
}

void LogCompaction::Read(void (LogCompaction::*take)(const std::vector<Entry>&)) {
  if (ended_ || replica_.closing()) return Finish({});
  pass_->next = std::max(pass_->next, replica_.first_index());  // retention goes on meanwhile
  replica_.ReadEntries(pass_->next, kReadBytes, [this, take](const Entries& entries) {
    if (ended_ || replica_.closing()) return Finish({});
    if (!entries.ok()) return Finish(entries.error());
    (this->*take)(*entries);
  });
}

void LogCompaction::Rest(Instant since, void (LogCompaction::*next)()) {
  const uint64_t appends = replica_.store().appends();
  const bool idle = std::exchange(pass_->appends, appends) == appends;
  const int rest_per_work = idle ? 0 : overdue_ ? 1 : kRestPerWork;
  timer_ = executor_.Schedule((executor_.Now() - since) * rest_per_work, [this, next] {
    timer_ = 0;
    (this->*next)();
  });
}

// --- what is the newest of each key

void LogCompaction::AddKeysOf(const std::vector<Entry>& entries) {
  const Instant begun = executor_.Now();
  bool goes_on = !entries.empty();
  for (const Entry& entry : entries) {
    goes_on = entry.meta.first_index() < pass_->end && AddKeysOf(entry);
    if (!goes_on) break;
    pass_->next = entry.meta.index + 1;
    pass_->end_offset = entry.meta.next_offset();
  }
  if (goes_on) return Rest(begun, &LogCompaction::LearnKeys);
  if (pass_->next < pass_->end && !pass_->left_since) pass_->left_since = pass_->now;  // not on disk yet
  pass_->end = std::exchange(pass_->next, replica_.first_index());
  if (BeginRewriting()) return Rest(begun, &LogCompaction::Compact);
  again_ = executor_.Now() + pass_->memory.backoff;  // the new records are too young, undecided or not archived
  Finish({});
}

// False: nothing would change.
bool LogCompaction::BeginRewriting() {
  if (replica_.raft() == nullptr) ended_ = true;  // it starts over after a refused write
  if (ended_) return false;
  const auto& tombstones = progress_.tombstones;
  const bool tombstones_go =
      tombstones && tombstones->due < pass_->now && tombstones->index < pass_->keeps_tombstones_from;
  if (pass_->new_bytes == 0 && !tombstones_go && pass_->clears == progress_.cleared && !LeftoversCanGo()) return false;
  const LogIndex settled = SettledEverywhere();
  pass_->gaps.emplace(
      GapPlanner::Limits{settled, std::min(settled, progress_.markers_expired), replica_.high_watermark()}, producers_,
      shares_);
  return true;
}

// False: what is compacted ends before it.
bool LogCompaction::AddKeysOf(const Entry& entry) {
  const bool begins_open_segment = BeginsOpenSegment(entry);
  if (entry.meta.kind == raft::EntryKind::kShare) {
    if (entry.meta.index > archive_.last_compactable()) return false;
    pass_->new_bytes += entry.meta.bytes;
  }
  if (entry.meta.kind != raft::EntryKind::kData) return true;
  const Offset stable = producers_.transactions().LastStableOffset(replica_.high_watermark());
  const int64_t lag_ms = settings_.min_compaction_lag_ms;
  // Without a lag no record is too young, not even one that is stamped in the future.
  const bool too_young = lag_ms > 0 && entry.max_timestamp > pass_->now.time_since_epoch().count() - lag_ms;
  const auto batch = records::BatchView::Parse(entry.body);
  if (entry.meta.next_offset() > stable || too_young || entry.meta.index > archive_.last_compactable() ||
      (batch.ok() && batch->is_transactional() && entry.meta.next_offset() > archived_stable_) || begins_open_segment) {
    // Producers choose the timestamp, and an old one must not make every next pass overdue.
    pass_->left_since =
        std::min(std::max(WallTime(std::chrono::milliseconds(entry.max_timestamp)), last_pass_), pass_->now);
    return false;
  }
  if (batch.ok() && !producers_.transactions().IsAborted(*batch)) {
    const auto added = records::AddKeys(*batch, records::kStoredDecompressedBytesMax, &*pass_->keys);
    if (added.ok() && !*added && pass_->keys->size() > 0) {  // the next pass takes it
      pass_->left_since = progress_.dirty_since.value_or(pass_->now);
      return false;
    }
    if (!added.ok() || !*added) {
      CHRONIK_LOG(kWarn) << name_ << ": the batch at offset " << entry.meta.base_offset << " is not compacted: "
                         << (added.ok() ? "it has more keys than fit into memory" : added.error().message);
    }
  }
  pass_->new_bytes += entry.meta.bytes;
  return true;
}

// As with Kafka, the last segment stays as it is while it can grow, so a consumer in it gets every update. Urgency has
// judged the first segment, and another replica has judged what it waits for.
bool LogCompaction::BeginsOpenSegment(const Entry& entry) {
  if (!pass_->segments || !pass_->segments->Add(entry, settings_)) return false;
  const uint64_t rest = pass_->dirty_bytes - std::min(pass_->dirty_bytes, pass_->new_bytes);
  const WallTime timestamp{std::chrono::milliseconds(entry.max_timestamp)};
  return entry.meta.index >= wanted_ && IsOpenSegment(timestamp, rest, pass_->now);
}

// Whether the last `bytes` of the log form one segment that can still grow. As with Kafka, its span lies between its
// records. Producers choose their timestamps, so its wait for segment.ms begins no earlier than its append.
bool LogCompaction::IsOpenSegment(WallTime first_timestamp, uint64_t bytes, WallTime now) const {
  const WallTime newest{std::chrono::milliseconds(context_.retention.segments.newest_timestamp())};
  const WallTime appended = std::max({first_timestamp, first_seen_, progress_.dirty_since.value_or(WallTime())});
  const auto segment_time = std::chrono::milliseconds(settings_.segment_ms);
  return std::cmp_less(bytes, settings_.segment_bytes) && std::min(newest, now) - first_timestamp <= segment_time &&
         now - appended < segment_time;
}

// --- without what is older

void LogCompaction::CompactAll(const std::vector<Entry>& entries) {
  const Instant begun = executor_.Now();
  for (Entry entry : entries) {
    pass_->next = entry.meta.index + 1;
    if (entry.meta.index >= pass_->end) break;
    const Result<bool> changed = CompactOne(entry);
    if (!changed.ok()) return Finish(changed.error());
    if (pass_->gaps->Add(entry, pass_->rewritten) || !*changed) continue;
    pass_->rewritten_bytes += entry.body.size();
    pass_->rewritten.push_back(std::move(entry));
  }
  if (entries.empty() && pass_->next < pass_->end) ended_ = true;  // the replica has started over
  if (pass_->next >= pass_->end) pass_->gaps->EndGap(pass_->rewritten);
  const bool enough = pass_->rewritten_bytes + pass_->rewritten.size() * sizeof(Entry) >= kRewriteBytes;
  if (ended_ || pass_->next >= pass_->end || enough) return HandOver();
  Rest(begun, &LogCompaction::Compact);
}

// Returns whether the entry has changed.
Result<bool> LogCompaction::CompactOne(Entry& entry) {
  if (entry.meta.kind != raft::EntryKind::kData) return false;
  const auto batch = records::BatchView::Parse(entry.body);
  if (!batch.ok()) return batch.error();
  const bool clears = pass_->clears && batch->is_transactional() && !batch->is_control();
  const bool removed = batch->record_count() > 0 && RemoveRecords(*batch, entry);
  if (clears) entry.body = records::WithTransactional(*records::BatchView::Parse(entry.body), false);
  return removed || clears;
}

bool LogCompaction::RemoveRecords(const records::BatchView& batch, Entry& entry) {
  const records::CompactionRules rules{*pass_->keys,
                                       pass_->now,
                                       std::chrono::milliseconds(settings_.delete_retention_ms),
                                       producers_.transactions().IsAborted(batch),
                                       records::kStoredDecompressedBytesMax,
                                       entry.meta.index >= pass_->keeps_tombstones_from};
  auto compacted = records::CompactBatch(batch, rules);
  if (!compacted.ok()) return false;  // it stays as it is: AddKeysOf has said why
  if (compacted->delete_horizon) {
    const CompactionProgress::Expiry kept{*compacted->delete_horizon, entry.meta.index};
    pass_->tombstones = std::min(pass_->tombstones.value_or(kept), kept);
  }
  if (compacted->batch.empty()) return false;
  // Clients want an answer that ends with a record (replica.h, DataGathering).
  if (compacted->records == 0 && !rules.aborted && entry.meta.next_offset() == replica_.log_end_offset()) return false;
  pass_->removed += static_cast<uint64_t>(compacted->removed);
  pass_->freed_bytes += entry.body.size() - std::min(entry.body.size(), compacted->batch.size());
  entry.body = std::move(compacted->batch);
  entry.meta.bytes = static_cast<uint32_t>(entry.body.size());
  // Records without a time are as old as their entry, as when they were appended.
  if (compacted->records == 0 || compacted->max_timestamp >= WallTime{})
    entry.max_timestamp = compacted->max_timestamp.time_since_epoch().count();
  return true;
}

void LogCompaction::HandOver() {
  if (pass_->rewritten.empty()) return Finish({});
  pass_->rewritten_bytes = 0;
  replica_.Rewrite(std::exchange(pass_->rewritten, {}), [this](const Status& status) {
    if (!status.ok() || ended_ || replica_.closing() || pass_->next >= pass_->end) return Finish(status);
    Compact();
  });
}

void LogCompaction::Advance(const Pass& pass) {
  unsaved_ |= pass.gaps || progress_.compacted != pass.end;
  progress_.compacted = pass.end;
  progress_.compacted_offset = pass.end_offset;
  // Entries that are left keep at least one byte, so that the next batch does not restart their clock.
  progress_.dirty_bytes -= std::min(progress_.dirty_bytes, pass.left_since ? pass.new_bytes : pass.dirty_bytes);
  if (pass.end_offset < replica_.high_watermark() && pass.left_since)
    progress_.dirty_bytes = std::max<uint64_t>(progress_.dirty_bytes, 1);
  if (pass.new_bytes > 0 || !pass.left_since) {
    progress_.dirty_since = pass.left_since.value_or(pass.now);
    last_pass_ = pass.now;
  }
  if (!pass.gaps) return;
  producers_.TrimTransactions(pass.gaps->decided_before());
  progress_.SetCleared(pass.clears);
  progress_.tombstones = pass.tombstones;
  progress_.leftovers = pass.gaps->leftovers();
  progress_.producers = producers_.committed_producers();
}

void LogCompaction::Finish(const Status& status) {
  const std::unique_ptr<Pass> pass = std::move(pass_);
  pass->keys.reset();
  if (!status.ok()) {
    unreadable_ = status.error().code == ErrorCode::kCorruptMessage;
    again_ = executor_.Now() + std::min(kAfterFailure * (1 << std::min(failures_++, 10)), kAfterFailures);
    CHRONIK_LOG(kWarn) << name_ << ": compaction: " << status.error();
  } else if (!ended_ && !replica_.closing()) {
    failures_ = 0;
    Advance(*pass);
    if (pass->removed > 0) {
      CHRONIK_LOG(kInfo) << name_ << ": compaction took out " << pass->removed << " records, " << pass->freed_bytes
                         << " bytes";
    }
  }
  pass->done();
}

}  // namespace chronik::partition
