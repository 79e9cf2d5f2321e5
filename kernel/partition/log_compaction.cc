// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/log_compaction.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "kernel/base/crc32c.h"
#include "kernel/base/log.h"
#include "kernel/base/mutation.h"
#include "kernel/records/validate.h"

namespace chronik::partition {
namespace {

using log::Entry;

constexpr uint64_t kReadBytes = 256 << 10;
constexpr uint64_t kRewriteBytes = 32 << 20;  // a store may copy a whole segment for one call
// Others are compacted meanwhile; longer after each failure in a row.
constexpr Duration kAfterFailure = std::chrono::seconds(15);
constexpr Duration kAfterFailures = std::chrono::minutes(10);
constexpr int kRestPerWork = 3;  // a pass takes a quarter of the shard's time at most

// As much as so many keys need, within the budget.
uint64_t MapBytes(uint64_t keys, uint64_t budget) {
  constexpr uint64_t kSlotBytes = 24;
  const uint64_t slots = std::bit_ceil(std::max<uint64_t>(keys, 3) * 4 / 3 + 1);
  return std::min(slots * kSlotBytes, budget);
}

}  // namespace

LogCompaction::LogCompaction(Executor& executor, std::string name, replica::Replica& replica,
                             const records::ProducerStateTable& producers, const metadata::TopicSettings& settings,
                             const PartitionArchive& archive)
    : executor_(executor),
      name_(std::move(name)),
      replica_(replica),
      producers_(producers),
      settings_(settings),
      archive_(archive) {}

void LogCompaction::Applied(const Entry& entry) {
  if (entry.meta.kind != raft::EntryKind::kData) return;
  if (first_ && bytes_ == 0) since_ = executor_.WallNow();
  if (!first_ && entry.meta.base_offset == replica_.first_offset()) BeginWith(entry);
  bytes_ += entry.meta.bytes;
}

void LogCompaction::StartOver() {
  first_.reset();
  next_tombstones_.reset();
  horizon_ = {};
  wanted_ = {};
  archived_stable_ = sampled_stable_ = sampled_end_ = {};
  since_.reset();
  ended_ = pass_ != nullptr;
}

// With its own time: those who restart more often than a lag lasts would else never compact.
void LogCompaction::BeginWith(const Entry& oldest) {
  since_ = std::min(executor_.WallNow(), WallTime(std::chrono::milliseconds(oldest.max_timestamp)));
}

void LogCompaction::FindOldest() {
  replica_.FindEntry(log::ReadBy::kTimestamp, 0, [this](const Result<std::optional<Entry>>& oldest) {
    if (!since_ && oldest.ok() && *oldest) BeginWith(**oldest);  // else nothing is known to be committed yet
  });
}

// A store that cannot compact keeps each tombstone with the values that it deletes, so it only needs to have it. The
// tier is never compacted.
replica::CompactionStatus LogCompaction::OwnStatus() const {
  LogIndex compacted = replica_.can_rewrite() ? first_.value_or(LogIndex{})
                                              : std::min(replica_.applied().index, replica_.durable_index()) + 1;
  if (replica_.damaged() || (archive_.holds_tombstones() && !CHRONIK_MUTANT(tombstones_forget_the_tier)))
    compacted = {};
  return {compacted, {}, Crc32c(raft::EncodeConfiguration(replica_.raft()->configuration()))};
}

void LogCompaction::OnStatus(ReplicaId from, const replica::CompactionStatus& status) {
  if (replica_.raft() == nullptr || replica_.closing() || std::ranges::count(replica_.Others(), from) == 0) return;
  horizon_.Note(from, status);
  wanted_ = std::max(wanted_, status.wanted);
  if (status.wanted != LogIndex{}) replica_.Send(from, OwnStatus());
}

LogIndex LogCompaction::FirstKeptTombstone() {
  const auto others = CHRONIK_MUTANT(tombstones_forget_other_replicas) ? std::vector<ReplicaId>() : replica_.Others();
  return horizon_.Compute(OwnStatus(), others);
}

// Asks the other replicas if the answer depends on them.
bool LogCompaction::TombstonesCanGo(WallTime now) {
  if (!next_tombstones_ || now <= next_tombstones_->due) return false;
  if (next_tombstones_->index < FirstKeptTombstone()) return true;
  replica::CompactionStatus status = OwnStatus();
  status.wanted = next_tombstones_->index + 1;
  for (const ReplicaId other : replica_.Others()) replica_.Send(other, status);
  return false;
}

// A restore aborts the transactions that are open where the archive ends, so their records must not supersede others.
void LogCompaction::NoteArchivedTransactions() {
  const auto is_archived = [this](Offset end) { return !archive_.enabled() || end <= archive_.manifest().end.offset; };
  if (!is_archived(sampled_end_)) return;
  sampled_end_ = replica_.high_watermark();
  archived_stable_ = std::exchange(sampled_stable_, producers_.transactions().LastStableOffset(sampled_end_));
  if (is_archived(sampled_end_)) archived_stable_ = sampled_stable_;
}

double LogCompaction::Urgency() {
  if (!settings_.compact || pass_ || unreadable_ || !replica_.can_rewrite() || replica_.failed() || replica_.closing())
    return 0;
  if (replica_.damaged() || replica_.raft() == nullptr) return 0;  // until it is repaired, or has started
  if (paused_ || executor_.Now() < again_ || archive_.holds_compaction()) return 0;
  const WallTime now = executor_.WallNow();
  NoteArchivedTransactions();
  if (TombstonesCanGo(now) || first_.value_or(LogIndex{}) < std::min(wanted_, replica_.applied().index + 1)) return 1;
  const uint64_t bytes = NewBytes();
  if (bytes == 0) return 0;
  if (!since_) {
    FindOldest();
    return 0;
  }
  since_ = std::min(*since_, now);  // the clock may have been ahead
  const auto age = now - *since_;
  if (age < std::chrono::milliseconds(settings_.min_compaction_lag_ms)) return 0;
  if (age > std::chrono::milliseconds(settings_.max_compaction_lag_ms)) return 2;
  // As with Kafka, whose newest segment stays as it is, so much of the log's end may be uncompacted.
  if (bytes < static_cast<uint64_t>(settings_.segment_bytes) && age < std::chrono::milliseconds(settings_.segment_ms))
    return 0;
  const uint64_t log_bytes = replica_.log_bytes();
  const uint64_t live_bytes = log_bytes - std::min(log_bytes, hollow_bytes_);
  const double ratio = static_cast<double>(bytes) / static_cast<double>(std::max(bytes, live_bytes));
  return ratio > settings_.min_cleanable_dirty_ratio ? ratio : 0;
}

void LogCompaction::Run(Memory memory, Task done) {
  CHRONIK_CHECK(!pass_) << "two passes over " << name_;
  pass_ = std::make_unique<Pass>();
  pass_->memory = memory;
  pass_->done = std::move(done);
  pass_->now = executor_.WallNow();
  pass_->next = first_.value_or(LogIndex{});
  pass_->keeps_tombstones_from = FirstKeptTombstone();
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
  timer_ = executor_.Schedule((executor_.Now() - since) * kRestPerWork, [this, next] {
    timer_ = 0;
    (this->*next)();
  });
}

// --- what is the newest of each key

void LogCompaction::AddKeysOf(const std::vector<Entry>& entries) {
  const Instant begun = executor_.Now();
  bool goes_on = !entries.empty();
  for (const Entry& entry : entries) {
    goes_on = AddKeysOf(entry);
    if (!goes_on) break;
    pass_->next = entry.meta.index + 1;
  }
  if (goes_on) return Rest(begun, &LogCompaction::LearnKeys);
  bytes_ = entries.empty() ? 0 : NewBytes() - std::min(NewBytes(), pass_->new_bytes);
  pass_->end = std::exchange(pass_->next, replica_.first_index());
  const bool tombstones_go =
      next_tombstones_ && next_tombstones_->due < pass_->now && next_tombstones_->index < pass_->keeps_tombstones_from;
  if (pass_->new_bytes == 0 && !tombstones_go) {
    again_ = executor_.Now() + pass_->memory.backoff;  // the new records are too young, undecided or not archived
    pass_->next_tombstones = next_tombstones_;
    pass_->hollow_bytes = hollow_bytes_;
    return Finish({});
  }
  if (!pass_->keys) pass_->keys.emplace(0, pass_->memory.seed);
  Rest(begun, &LogCompaction::Compact);
}

// False: what is compacted ends before it.
bool LogCompaction::AddKeysOf(const Entry& entry) {
  if (entry.meta.kind != raft::EntryKind::kData) return true;
  const Offset stable = producers_.transactions().LastStableOffset(replica_.high_watermark());
  const int64_t lag_ms = settings_.min_compaction_lag_ms;
  // Without a lag no record is too young, not even one that is stamped in the future.
  const bool too_young = lag_ms > 0 && entry.max_timestamp > pass_->now.time_since_epoch().count() - lag_ms;
  if (entry.meta.next_offset() > stable || too_young || entry.meta.index > archive_.last_compactable()) return false;
  if (!pass_->keys) {
    const auto keys = static_cast<uint64_t>(stable.value - entry.meta.base_offset.value);
    pass_->keys.emplace(MapBytes(keys, pass_->memory.map_bytes), pass_->memory.seed);
  }
  const auto batch = records::BatchView::Parse(entry.body);
  if (batch.ok() && batch->is_transactional() && entry.meta.next_offset() > archived_stable_) return false;
  if (batch.ok() && !producers_.transactions().IsAborted(*batch)) {
    const auto added = records::AddKeys(*batch, records::kStoredDecompressedBytesMax, &*pass_->keys);
    if (added.ok() && !*added && pass_->keys->size() > 0) return false;  // the next pass takes it
    if (!added.ok() || !*added) {
      CHRONIK_LOG(kWarn) << name_ << ": the batch at offset " << entry.meta.base_offset << " is not compacted: "
                         << (added.ok() ? "it has more keys than fit into memory" : added.error().message);
    }
  }
  pass_->new_bytes += entry.meta.bytes;
  return true;
}

// --- without what is older

void LogCompaction::CompactAll(const std::vector<Entry>& entries) {
  const Instant begun = executor_.Now();
  for (const Entry& entry : entries) {
    if (entry.meta.index >= pass_->end) break;
    if (const Status status = CompactOne(entry); !status.ok()) return Finish(status);
    pass_->next = entry.meta.index + 1;
  }
  if (entries.empty() || pass_->next >= pass_->end || pass_->rewritten_bytes >= kRewriteBytes) return HandOver();
  Rest(begun, &LogCompaction::Compact);
}

Status LogCompaction::CompactOne(const Entry& entry) {
  if (entry.meta.kind != raft::EntryKind::kData) return {};
  if (entry.body.size() <= records::kBatchHeaderBytes) {  // an earlier pass took all its records
    pass_->hollow_bytes += entry.body.size();
    return {};
  }
  const auto batch = records::BatchView::Parse(entry.body);
  if (!batch.ok()) return batch.error();
  const records::CompactionRules rules{*pass_->keys,
                                       pass_->now,
                                       std::chrono::milliseconds(settings_.delete_retention_ms),
                                       producers_.transactions().IsAborted(*batch),
                                       records::kStoredDecompressedBytesMax,
                                       entry.meta.index >= pass_->keeps_tombstones_from};
  auto compacted = records::CompactBatch(*batch, rules);
  if (!compacted.ok()) return {};  // it stays as it is: AddKeysOf has said why
  if (compacted->delete_horizon) {
    const Tombstones kept{*compacted->delete_horizon, entry.meta.index};
    pass_->next_tombstones = std::min(pass_->next_tombstones.value_or(kept), kept);
  }
  if (compacted->batch.empty()) return {};
  // Clients want an answer that ends with a record (replica.h, DataGathering).
  if (compacted->records == 0 && entry.meta.next_offset() == replica_.log_end_offset()) return {};
  if (compacted->records == 0) pass_->hollow_bytes += compacted->batch.size();
  pass_->removed += static_cast<uint64_t>(compacted->removed);
  pass_->freed_bytes += entry.body.size() - std::min(entry.body.size(), compacted->batch.size());
  pass_->rewritten_bytes += compacted->batch.size() + sizeof(Entry);
  Entry rewritten = entry;
  rewritten.body = std::move(compacted->batch);
  rewritten.meta.bytes = static_cast<uint32_t>(rewritten.body.size());
  // Records without a time are as old as their entry, as when they were appended.
  if (compacted->records == 0 || compacted->max_timestamp >= WallTime{})
    rewritten.max_timestamp = compacted->max_timestamp.time_since_epoch().count();
  pass_->rewritten.push_back(std::move(rewritten));
  return {};
}

void LogCompaction::HandOver() {
  if (pass_->rewritten.empty()) return Finish({});
  pass_->rewritten_bytes = 0;
  replica_.Rewrite(std::exchange(pass_->rewritten, {}), [this](const Status& status) {
    if (!status.ok() || ended_ || replica_.closing() || pass_->next >= pass_->end) return Finish(status);
    Compact();
  });
}

void LogCompaction::Finish(const Status& status) {
  const std::unique_ptr<Pass> pass = std::move(pass_);
  if (!status.ok() || ended_ || replica_.closing()) first_.reset();
  if (!status.ok()) {
    unreadable_ = status.error().code == ErrorCode::kCorruptMessage;
    again_ = executor_.Now() + std::min(kAfterFailure * (1 << std::min(failures_++, 10)), kAfterFailures);
    CHRONIK_LOG(kWarn) << name_ << ": compaction: " << status.error();
  } else if (!ended_ && !replica_.closing()) {
    failures_ = 0;
    first_ = pass->end;
    since_ = pass->now;  // what is left was too young, or in a transaction, or did not fit
    next_tombstones_ = pass->next_tombstones;
    hollow_bytes_ = pass->hollow_bytes;
    if (pass->removed > 0) {
      CHRONIK_LOG(kInfo) << name_ << ": compaction took out " << pass->removed << " records, " << pass->freed_bytes
                         << " bytes";
    }
  }
  pass->done();
}

}  // namespace chronik::partition
