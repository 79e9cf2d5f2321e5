// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/retention.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/partition/log_start.h"

namespace chronik::partition {
namespace {

// A truncation may have to wait for another one, or for a follower.
constexpr std::chrono::seconds kLocalRetentionRetry{1};
constexpr std::chrono::milliseconds kMarkerCheck{20};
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

}  // namespace

void Retention::DeleteRecords(Offset before, Duration patience, Callback<model::DeleteRecordsOutcome> done) {
  if (const Status writable = replica_.writable(); !writable.ok())
    return done(
        {writable.error().code == ErrorCode::kNotLeader ? replicas_.WhyNotServing() : writable.error(), Offset(-1)});
  const Offset end = replica_.high_watermark();
  if (before == model::kAllRecords) before = end;
  if (before < Offset(0) || before > end) {
    return done({Error{ErrorCode::kOffsetOutOfRange, "offset " + std::to_string(before.value) +
                                                         " is not between 0 and the high watermark " +
                                                         std::to_string(end.value)},
                 Offset(-1)});
  }
  std::optional<Error> incomplete;
  if (const Offset stable = context_.last_stable_offset(); stable < before) {
    if (patience > Duration(0)) return AwaitMarkers({before, context_.executor.Now() + patience, std::move(done)});
    incomplete = Error{ErrorCode::kTimedOut, "a transaction is open at offset " + std::to_string(stable.value)};
    before = stable;  // it stays whole (decision 29)
  }
  if (before <= context_.log_start_offset()) return done({incomplete, context_.log_start_offset()});
  MoveLogStart(before, [this, incomplete, done = std::move(done)](const Status& status) mutable {
    if (!status.ok()) return done({status.error(), Offset(-1)});
    done({incomplete, context_.log_start_offset()});
  });
}

// A coordinator acknowledges a commit before it writes the markers.
void Retention::AwaitMarkers(Deletion deletion) {
  deletions_.push_back(std::move(deletion));
  if (marker_timer_.pending()) return;
  marker_timer_.Start(kMarkerCheck, [this] {
    for (Deletion& each : std::exchange(deletions_, {}))
      DeleteRecords(each.before, each.deadline - context_.executor.Now(), std::move(each.done));
  });
}

void Retention::Close() {
  local_retention_timer_.Cancel();
  marker_timer_.Cancel();
  for (Deletion& each : std::exchange(deletions_, {}))
    each.done({Error{ErrorCode::kNotLeader, "this partition is closing"}, Offset(-1)});
}

void Retention::MoveLogStart(Offset to, log::DoneCallback done) {
  replica::Proposal proposal;
  proposal.kind = raft::EntryKind::kLogStart;
  proposal.body = EncodeLogStart(to);
  auto shared = std::make_shared<log::DoneCallback>(std::move(done));
  const auto proposed = replica_.Propose(std::move(proposal), replica::WaitFor::kCommitted,
                                         [shared](Status status) { (*shared)(std::move(status)); });
  if (!proposed.ok()) (*shared)(proposed.error());
}

// Segments are closed by age so that they can expire as a whole. A log that never expires would only get more files.
void Retention::OnSettings() {
  ForgetHints();
  const metadata::TopicSettings& settings = context_.settings;
  const auto segment_ms = static_cast<uint64_t>(settings.segment_ms);
  const bool expires = settings.retention_ms >= 0 || settings.retention_bytes >= 0 || settings.tiered;
  replica_.store().SetPolicy(replica_.handle(), {.struct_size = sizeof(chr_log_policy),
                                                 .reserved = 0,
                                                 .segment_bytes = static_cast<uint64_t>(settings.segment_bytes),
                                                 .segment_ms = expires ? segment_ms : 0,
                                                 .erase_ms = segment_ms});
}

void Retention::OnApplied(const log::Entry& entry) {
  internal_.Add(entry.meta);
  if (context_.settings.compact || context_.settings.retention_bytes < 0) return;
  hints_.OnApplied(entry.meta.index, entry.meta.base_offset, entry.body.size(),
                   entry.meta.kind == raft::EntryKind::kData, static_cast<uint64_t>(context_.settings.retention_bytes));
}

void Retention::Retain() {
  const size_t expired =
      context_.state.mutable_producers().Expire(context_.executor.WallNow(), producer_share_.pool().expiration);
  // A restart would bring them back, and no entry may come that causes a checkpoint.
  if (expired > 0 && !replica_.closing() && !replica_.writes_refused()) replica_.SaveCheckpoint([](const Status&) {});
  LimitProducers();
  internal_.DropBefore(replica_.first_index());
  CutOff();
  CutOffArchived();
  archive_.Wake();
  if (retaining_ || !replica_.is_ready() || replica_.closing()) return;
  retaining_ = true;
  if (context_.settings.retention_ms < 0) return RetainBySize(context_.log_start_offset());
  RetainByAge(
      (context_.executor.WallNow().time_since_epoch() - std::chrono::milliseconds(context_.settings.retention_ms))
          .count());
}

// The archive is looked at last, because local retention may move records there during the search.
void Retention::RetainByAge(int64_t oldest) {
  if (hints_.IsYoung(context_.log_start_offset(), oldest)) return RetainBySize(context_.log_start_offset());
  // It finds nothing among what there is now: what comes meanwhile is not old.
  const Offset end = replica_.high_watermark();
  replica_.FindEntry(log::ReadBy::kTimestamp, std::max<int64_t>(oldest, 0), [this, end, oldest](const auto& entry) {
    if (!entry.ok()) return RetainBySize(context_.log_start_offset());  // damaged, and in the way until it is dropped
    if (entry->has_value() && !context_.settings.compact) {
      const auto& found = (*entry)->meta;
      hints_.NoteBatch(found.base_offset, found.next_offset(), (*entry)->max_timestamp);
    }
    for (const archive::Chunk& chunk : archive_.RemoteChunks(context_.log_start_offset())) {
      if (chunk.max_timestamp >= oldest) return RetainBySize(chunk.base_offset);
    }
    RetainBySize(entry->has_value() ? (*entry)->meta.base_offset : end);
  });
}

void Retention::RetainBySize(Offset start) {
  NeedsCount() ? CountInternal(replica_.first_index(), {}, start) : DropBySize(start);
}

// Entries before the checkpoint were not applied by this process. Only share groups write enough to justify a long
// scan.
bool Retention::NeedsCount() const {
  const int64_t limit = context_.settings.retention_bytes;
  if (limit < 0 || replica_.closing()) return false;
  if (!context_.state.shares().used() && replica_.log_bytes() > kRetentionReadBytes) return false;
  return internal_.begin() > replica_.first_index() &&
         (archive_.has_tier() || std::cmp_greater(replica_.log_bytes(), limit));
}

void Retention::CountInternal(LogIndex next, InternalBytes counted, Offset start) {
  if (next >= internal_.begin() || replica_.closing()) {
    internal_.Prepend(counted);
    return DropBySize(start);
  }
  replica_.ReadEntries(next, kRetentionReadBytes,
                       [this, next, start, counted = std::move(counted)](const auto& entries) mutable {
                         if (!entries.ok() && entries.error().code == ErrorCode::kCorrupt) {
                           raft::EntryMeta corrupt;  // counts as records, so that retention can get past it
                           corrupt.index = next;
                           counted.Add(corrupt);
                           return CountInternal(next + 1, std::move(counted), start);
                         }
                         if (!entries.ok() || entries->empty()) return RetainFrom(start);
                         for (const log::Entry& entry : *entries) {
                           if (entry.meta.first_index() < internal_.begin()) counted.Add(entry.meta);
                         }
                         CountInternal(entries->back().meta.index + 1, std::move(counted), start);
                       });
}

// The bytes of the record batches from `next` on, if the log has `dropped` bytes before that entry.
uint64_t Retention::RecordBytes(LogIndex next, uint64_t dropped) const {
  const uint64_t all = replica_.log_bytes();
  return all - std::min(all, dropped + internal_.From(next));
}

// Kafka keeps at least so much: the oldest entries go while what is left is no less.
void Retention::DropBySize(Offset start) {
  start = std::max(start, context_.log_start_offset());
  if (context_.settings.retention_bytes < 0 || replica_.closing()) return RetainFrom(start);
  const auto bytes = static_cast<uint64_t>(context_.settings.retention_bytes);
  if (const auto remote = archive_.RemoteChunks(start); !remote.empty()) {
    archive::LocalLog local = local_log();
    local.bytes = RecordBytes(local.first_index, 0);
    const bool doubtful = context_.state.shares().used() && replica_.store().cluster_version() >= metadata::kGapVersion;
    start = std::max(start, doubtful ? archive::RetainedStart(WithoutUnmeasured(remote), local, bytes)
                                     : archive::RetainedStart(remote, local, bytes));
  }
  const auto kept = hints_.SuffixOf(bytes);
  const uint64_t all = replica_.log_bytes();
  if (!kept || kept->index <= replica_.first_index() || kept->bytes > all)
    return DropOldest(replica_.first_index(), 0, start);
  DropOldest(kept->index, all - kept->bytes, std::max(start, kept->offset));
}

// `dropped`: bytes before `next`. The log may shrink meanwhile, as it is compacted: its size is asked for each time.
void Retention::DropOldest(LogIndex next, uint64_t dropped, Offset start) {
  if (next > replica_.applied().index || replica_.closing()) return RetainFrom(start);
  const auto kept = static_cast<uint64_t>(context_.settings.retention_bytes);
  if (RecordBytes(next, dropped) <= kept) return RetainFrom(start);
  replica_.ReadEntries(next, std::min(kRetentionReadBytes, replica_.log_bytes() - dropped - kept),
                       [=, this](const auto& entries) {
                         // Unlimited since the walk began: nothing goes, and the next look begins anew.
                         if (context_.settings.retention_bytes < 0) return RetainFrom(context_.log_start_offset());
                         if (!entries.ok() && entries.error().code == ErrorCode::kCorrupt)
                           return DropDamaged(next, start);
                         if (!entries.ok() || entries->empty()) return RetainFrom(start);
                         const uint64_t all = RecordBytes(next, dropped);
                         uint64_t size = 0;
                         uint64_t of_records = 0;
                         Offset before = start;
                         for (const log::Entry& entry : *entries) {
                           size += entry.body.size();
                           if (entry.meta.kind == raft::EntryKind::kData || entry.meta.index < internal_.begin())
                             of_records += entry.body.size();
                           if (kept + of_records > all) return RetainFrom(std::max(before, entry.meta.base_offset));
                           before = std::max(before, entry.meta.next_offset());
                         }
                         DropOldest(entries->back().meta.index + 1, dropped + size, before);
                       });
}

// Nobody knows the size of one that is damaged: it goes, and what follows is for the next look.
void Retention::DropDamaged(LogIndex damaged, Offset start) {
  if (damaged >= replica_.applied().index || replica_.closing()) return RetainFrom(start);
  replica_.FindEntry(log::ReadBy::kIndex, static_cast<int64_t>(damaged.value) + 1, [=, this](const auto& entry) {
    if (!entry.ok() && entry.error().code == ErrorCode::kCorrupt) return DropDamaged(damaged + 1, start);
    RetainFrom(entry.ok() && entry->has_value() ? std::max(start, (*entry)->meta.base_offset) : start);
  });
}

void Retention::RetainFrom(Offset start) {
  retaining_ = false;
  start = std::min(start, context_.last_stable_offset());
  if (start <= context_.log_start_offset() || !replica_.is_ready() || replica_.closing()) return;
  CHRONIK_LOG(kInfo) << "'" << context_.topic << "' partition " << context_.ref.partition << ": records before offset "
                     << start << " are older or more than is to be retained";
  MoveLogStart(start, [](const Status&) {});  // if it comes to nothing, the next look finds the same
}

// The entry that holds the log start offset becomes the first one; a leader waits for followers that are in sync and
// about to get what goes: it is tried again at every look and at every retention check. Others get a snapshot.
void Retention::CutOff() {
  if (cutting_off_ || replica_.closing() || !NeedsCutOff()) return;
  cutting_off_ = true;
  if (context_.state.log_start() >= replica_.high_watermark())
    return CutOffBefore(replica_.applied().index + 1, context_.state.log_start());
  replica_.FindEntry(log::ReadBy::kOffset, context_.state.log_start().value,
                     [this, start = context_.state.log_start()](const auto& entry) {
                       if (entry.ok() && entry->has_value() && !replica_.closing())
                         return CutOffBefore((*entry)->meta.first_index(), start);
                       cutting_off_ = false;
                     });
}

// Each replica decides this for itself, from the manifest that it has applied and from what its own sink holds.
void Retention::CutOffArchived(bool all) {
  if (!archive_.tiered() || replica_.closing()) return;
  const int64_t now = context_.executor.WallNow().time_since_epoch().count();
  const int64_t oldest =
      context_.settings.local_retention_ms < 0 ? INT64_MIN : now - context_.settings.local_retention_ms;
  // Local retention keeps whole chunks, which may be more than a full disk has room for. A full follower that lacks
  // a batch cannot apply the archive entries behind it, and gets past it only by a snapshot.
  const int64_t bytes =
      all || replica_.disk_full() || replica_.has_full_follower() ? 0 : context_.settings.local_retention_bytes;
  const LogIndex first = archive::FirstLocalIndex(archive_.manifest(), local_log(), bytes, oldest);
  if (first <= replica_.first_index()) return;
  local_retention_timer_.Start(kLocalRetentionRetry, [this] { CutOffArchived(); });
  archive_.FindInSink(first, [this](LogIndex found) {
    const bool droppable = found > replica_.first_index() && archive_.manifest().FindByIndex(found - 1) != nullptr;
    if (!droppable || !archive_.tiered() || std::exchange(cutting_off_, true)) return;
    archive_.OnLeavingDisk(found);
    CutOffBefore(found, cut_off_);
  });
}

void Retention::CutOffBefore(LogIndex first, Offset start) {
  const LogIndex needed = replicas_.FirstNeeded(first);
  if (needed <= replica_.first_index()) {
    cutting_off_ = false;
    if (first <= replica_.first_index()) cut_off_ = start;
    return;
  }
  replica_.TruncatePrefix(needed, [this, start, all = needed == first](const Status& status) {
    cutting_off_ = false;
    if (status.ok() && all) cut_off_ = start;
  });
}

}  // namespace chronik::partition
