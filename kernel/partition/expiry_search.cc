// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/expiry_search.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "kernel/base/mutation.h"

namespace chronik::partition {
namespace {

constexpr uint64_t kRetentionReadBytes = 1 << 20;

// A chunk from before cluster version 4 may consist of acknowledgements, so it counts as empty. It goes once later
// records have reached the limit.
std::vector<archive::Chunk> WithoutUnmeasured(std::span<const archive::Chunk> chunks) {
  std::vector<archive::Chunk> counted(chunks.begin(), chunks.end());
  for (archive::Chunk& chunk : counted) {
    if (chunk.internal_bytes == 0) chunk.log_bytes = 0;
  }
  return counted;
}

struct DueChunks {
  Offset end{0};  // of the last one
  uint64_t bytes = 0;
  std::optional<int64_t> first_timestamp;  // the newest of the first one
};

// Leaves out the chunks without records, whose age is unknown.
DueChunks SumChunksBefore(std::span<const archive::Chunk> chunks, Offset start) {
  DueChunks due;
  for (const archive::Chunk& chunk : chunks) {
    if (chunk.next_offset > start || chunk.max_timestamp < 0) continue;
    due.end = chunk.next_offset;
    due.bytes += chunk.log_bytes - chunk.internal_bytes;
    if (!due.first_timestamp) due.first_timestamp = chunk.max_timestamp;
  }
  return due;
}

// Moves `start` back over the chunks before it that have nothing but gaps.
Offset BeforeChunksOfGaps(std::span<const archive::Chunk> chunks, Offset start) {
  auto next = std::ranges::lower_bound(chunks, start, {}, &archive::Chunk::base_offset);
  for (; next != chunks.begin() && std::prev(next)->max_timestamp < 0; --next) start = std::prev(next)->base_offset;
  return start;
}

}  // namespace

void ExpirySearch::OnApplied(const log::Entry& entry) {
  internal_.Add(entry.meta);
  if (context_.settings.compact || context_.settings.retention_bytes < 0) return;
  hints_.OnApplied(entry.meta.index, entry.meta.base_offset, entry.body.size(),
                   entry.meta.kind == raft::EntryKind::kData, static_cast<uint64_t>(context_.settings.retention_bytes));
}

void ExpirySearch::Forget() {
  hints_ = {};
  stale_ = true;
}

void ExpirySearch::Run(Step step, Callback<Offset> done) {
  step_ = step;
  end_ = replica_.high_watermark();
  by_age_ = by_size_ = context_.log_start_offset();
  stale_ = false;
  done_ = std::move(done);
  FindByAge();
}

// --- by age

int64_t ExpirySearch::OldestRetained() const {
  return context_.AgreedNow().time_since_epoch().count() - context_.settings.retention_ms;
}

// The archive is looked at last, because local retention may move records there during the search.
void ExpirySearch::FindByAge() {
  if (context_.settings.retention_ms < 0 || hints_.IsYoung(by_age_, OldestRetained())) return FindSegmentBySize();
  const int64_t oldest = OldestRetained();
  if (step_ == Step::kSegment && segments_.Holding(by_age_)) {
    by_age_ = segments_.SkipOlder(by_age_, oldest);
    return FindSegmentBySize();
  }
  replica_.FindEntry(log::ReadBy::kTimestamp, std::max<int64_t>(oldest, 0), [this, oldest](const auto& entry) {
    if (EndIfStale()) return;
    if (!entry.ok()) return FindSegmentBySize();  // damaged, and in the way until it is dropped
    if (entry->has_value() && !context_.settings.compact) {
      const auto& found = (*entry)->meta;
      hints_.NoteBatch(found.base_offset, found.next_offset(), (*entry)->max_timestamp);
    }
    const auto chunks = archive_.RemoteChunks(context_.log_start_offset());
    const auto young = std::ranges::find_if(chunks, [oldest](const auto& one) { return one.max_timestamp >= oldest; });
    by_age_ = young != chunks.end() ? young->base_offset : entry->has_value() ? (*entry)->meta.base_offset : end_;
    FindSegmentBySize();
  });
}

// --- by size

// The recorded sizes hold unless the topic is compacted. Otherwise the log has to be read.
void ExpirySearch::FindSegmentBySize() {
  const metadata::TopicSettings& settings = context_.settings;
  if (settings.retention_bytes < 0) return RoundDown();
  if (step_ == Step::kBatch || settings.compact || !segments_.Holding(by_size_)) return CountInternal();
  by_size_ = segments_.SkipExcess(by_size_, static_cast<uint64_t>(settings.retention_bytes));
  RoundDown();
}

// Entries before the checkpoint were not applied by this process. Only share groups write enough to justify a long
// scan.
void ExpirySearch::CountInternal() {
  const int64_t limit = context_.settings.retention_bytes;
  const bool needed = internal_.begin() > replica_.first_index() &&
                      (context_.state.shares().used() || replica_.log_bytes() <= kRetentionReadBytes) &&
                      (archive_.has_tier() || std::cmp_greater(replica_.log_bytes(), limit));
  needed ? CountInternalFrom(replica_.first_index(), {}) : FindBySizeIfDue();
}

void ExpirySearch::CountInternalFrom(LogIndex next, InternalBytes counted) {
  if (next >= internal_.begin()) {
    internal_.Prepend(counted);
    return FindBySizeIfDue();
  }
  replica_.ReadEntries(next, kRetentionReadBytes, [this, next, counted = std::move(counted)](const auto& read) mutable {
    if (EndIfStale()) return;
    if (!read.ok() && read.error().code == ErrorCode::kCorrupt) {
      raft::EntryMeta corrupt;  // counts as records, so that retention can get past it
      corrupt.index = next;
      counted.Add(corrupt);
      return CountInternalFrom(next + 1, std::move(counted));
    }
    if (!read.ok() || read->empty()) return RoundDown();
    for (const log::Entry& entry : *read) {
      if (entry.meta.first_index() < internal_.begin()) counted.Add(entry.meta);
    }
    CountInternalFrom(read->back().meta.index + 1, std::move(counted));
  });
}

// The bytes of the record batches from `next` on, if the log has `dropped` bytes before that entry.
uint64_t ExpirySearch::RecordBytes(LogIndex next, uint64_t dropped) const {
  const uint64_t all = replica_.log_bytes();
  return all - std::min(all, dropped + internal_.From(next));
}

// Whether retention.bytes can be due for a whole segment, or for all records that are in none.
bool ExpirySearch::FirstSegmentMayGo() const {
  const auto kept = static_cast<uint64_t>(context_.settings.retention_bytes);
  const uint64_t held = RecordBytes(replica_.first_index(), 0);
  const Offset start = context_.log_start_offset();
  if (const auto first = segments_.Holding(start)) return held >= kept + first->bytes;
  return held >= kept + static_cast<uint64_t>(context_.settings.segment_bytes) || segments_.BytesAfter(start) >= kept;
}

// The walk may have to read all that is too much, so it waits until that is a whole segment.
void ExpirySearch::FindBySizeIfDue() {
  step_ == Step::kBatch || archive_.has_tier() || FirstSegmentMayGo() ? FindBySize() : RoundDown();
}

// Kafka keeps at least so much: the oldest entries go while what is left is no less.
void ExpirySearch::FindBySize() {
  const auto bytes = static_cast<uint64_t>(context_.settings.retention_bytes);
  if (const auto remote = archive_.RemoteChunks(due()); !remote.empty()) {
    archive::LocalLog local = archive_.local_log();
    local.bytes = RecordBytes(local.first_index, 0);
    const bool doubtful = context_.state.shares().used();
    by_size_ = doubtful ? archive::RetainedStart(WithoutUnmeasured(remote), local, bytes)
                        : archive::RetainedStart(remote, local, bytes);
  }
  const auto kept = hints_.SuffixOf(bytes);
  const uint64_t all = replica_.log_bytes();
  if (!kept || kept->index <= replica_.first_index() || kept->bytes > all) return Walk(replica_.first_index(), 0);
  by_size_ = std::max(by_size_, kept->offset);
  Walk(kept->index, all - kept->bytes);
}

// `dropped`: bytes before `next`. The log may shrink meanwhile, as it is compacted: its size is asked for each time.
void ExpirySearch::Walk(LogIndex next, uint64_t dropped) {
  const auto kept = static_cast<uint64_t>(context_.settings.retention_bytes);
  if (next > replica_.applied().index || RecordBytes(next, dropped) <= kept) return RoundDown();
  const uint64_t max_bytes = std::min(kRetentionReadBytes, replica_.log_bytes() - dropped - kept);
  replica_.ReadEntries(next, max_bytes, [=, this](const auto& entries) {
    if (EndIfStale()) return;
    if (!entries.ok() && entries.error().code == ErrorCode::kCorrupt) return SkipDamaged(next);
    if (!entries.ok() || entries->empty()) return RoundDown();
    const uint64_t all = RecordBytes(next, dropped);
    uint64_t size = 0;
    uint64_t of_records = 0;
    for (const log::Entry& entry : *entries) {
      size += entry.body.size();
      if (entry.meta.kind == raft::EntryKind::kData || entry.meta.index < internal_.begin())
        of_records += entry.body.size();
      const bool stays = kept + of_records > all;
      by_size_ = std::max(by_size_, stays ? entry.meta.base_offset : entry.meta.next_offset());
      if (stays) return RoundDown();
    }
    Walk(entries->back().meta.index + 1, dropped + size);
  });
}

// The size of a damaged entry is unknown. It goes, and what follows is for the next search.
void ExpirySearch::SkipDamaged(LogIndex damaged) {
  step_ = Step::kBatch;
  if (damaged >= replica_.applied().index) return RoundDown();
  replica_.FindEntry(log::ReadBy::kIndex, static_cast<int64_t>(damaged.value) + 1, [=, this](const auto& entry) {
    if (EndIfStale()) return;
    if (!entry.ok() && entry.error().code == ErrorCode::kCorrupt) return SkipDamaged(damaged + 1);
    if (entry.ok() && entry->has_value()) by_size_ = std::max(by_size_, (*entry)->meta.base_offset);
    RoundDown();
  });
}

// --- in steps

Offset ExpirySearch::due() const {
  return std::max(context_.log_start_offset(), std::min(std::max(by_age_, by_size_), context_.last_stable_offset()));
}

// The last segment goes too once all of it is due, as with Kafka.
void ExpirySearch::RoundDown() {
  const Offset start = due();
  if (start == context_.log_start_offset()) return Finish(start);
  const bool takes_all = start >= (start == by_age_ ? end_ : replica_.high_watermark());
  if (step_ == Step::kBatch || takes_all) return SpareGaps(start);
  if (const auto begin = segments_.RoundDown(start)) return SpareGaps(*begin);
  AwaitWholeStep(start);
}

// The records before `start` are due, and in no segment. They go once they reach segment.bytes or span segment.ms.
void ExpirySearch::AwaitWholeStep(Offset start) {
  const metadata::TopicSettings& settings = context_.settings;
  const DueChunks tier = SumChunksBefore(archive_.RemoteChunks(context_.log_start_offset()), start);
  const Offset first_local = std::max(context_.log_start_offset(), replica_.first_offset());
  auto due_bytes = static_cast<double>(tier.bytes);
  if (start > first_local) {
    const auto held = static_cast<double>(RecordBytes(replica_.first_index(), 0));
    const auto offsets = static_cast<double>(replica_.log_end_offset() - replica_.first_offset());
    due_bytes += start == by_size_ ? held - static_cast<double>(settings.retention_bytes)
                                   : held * static_cast<double>(start - first_local) / offsets;
  } else {
    start = tier.end;
  }
  if (due_bytes >= settings.segment_bytes) return SpareGaps(start);
  if (settings.retention_ms < 0) return Finish(context_.log_start_offset());
  if (tier.first_timestamp) {
    const bool spans = OldestRetained() - *tier.first_timestamp > settings.segment_ms;
    return spans ? SpareGaps(start) : Finish(context_.log_start_offset());
  }
  replica_.FindEntry(log::ReadBy::kTimestamp, 0, [this, start](const auto& first) {
    if (EndIfStale()) return;
    const bool corrupt = !first.ok() && first.error().code == ErrorCode::kCorrupt;
    // Until the log is truncated, it begins with records that are deleted already.
    const bool spans = first.ok() && first->has_value() && (*first)->meta.next_offset() > context_.log_start_offset() &&
                       OldestRetained() - (*first)->max_timestamp > context_.settings.segment_ms;
    spans || corrupt ? SpareGaps(start) : Finish(context_.log_start_offset());
  });
}

// Gaps stay until a record behind them expires, so compaction alone puts no consumer out of range.
void ExpirySearch::SpareGaps(Offset start) {
  const auto tier = archive_.RemoteChunks(context_.log_start_offset());
  const Offset in_tier = BeforeChunksOfGaps(tier, std::min(start, replica_.first_offset()));
  const Offset certain = std::max({context_.log_start_offset(), in_tier, by_size_});
  if (start <= certain || CHRONIK_MUTANT(retention_takes_gaps_for_old)) return Finish(start);
  if (start <= replica_.first_offset()) return Finish(certain);
  replica_.FindEntry(log::ReadBy::kOffset, start.value - 1, [this, certain, start](const auto& last) {
    if (EndIfStale()) return;
    const bool is_gap = last.ok() && last->has_value() && !HasRecords(**last);
    is_gap ? FindLastRecord(replica_.first_index(), certain, start) : Finish(start);
  });
}

// `found` is the end of the last record before `next`.
void ExpirySearch::FindLastRecord(LogIndex next, Offset found, Offset start) {
  replica_.ReadEntries(next, kRetentionReadBytes, [=, this](const auto& entries) mutable {
    if (EndIfStale()) return;
    if (!entries.ok() && entries.error().code == ErrorCode::kCorrupt) return FindLastRecord(next + 1, found, start);
    if (!entries.ok() || entries->empty()) return Finish(found);
    for (const log::Entry& entry : *entries) {
      if (entry.meta.base_offset >= start) return Finish(found);
      if (HasRecords(entry)) found = std::max(found, std::min(entry.meta.next_offset(), start));
    }
    FindLastRecord(entries->back().meta.index + 1, found, start);
  });
}

// Every stage calls it when a read returns.
bool ExpirySearch::EndIfStale() {
  const bool stale = stale_ || replica_.closing();
  if (stale) Finish(context_.log_start_offset());
  return stale;
}

void ExpirySearch::Finish(Offset start) { std::exchange(done_, nullptr)(start); }

}  // namespace chronik::partition
