// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/retention.h"

#include <algorithm>
#include <chrono>
#include <format>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "kernel/archive/invariants.h"
#include "kernel/base/invariant.h"
#include "kernel/base/log.h"
#include "kernel/base/mutation.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/partition/deleted_records.h"
#include "kernel/partition/gap_planner.h"
#include "kernel/partition/log_start.h"

namespace chronik::partition {
namespace {

// A truncation may have to wait for another one, or for a follower.
constexpr std::chrono::seconds kLocalRetentionRetry{1};
// A log store has its own minimum, as the shipped ones have in erase_delay. This spares one that has none.
constexpr uint64_t kEraseMs = 60'000;

// Whether the log has only applied entries before this one, and no record from `start` on. A store has returned it.
bool PrecededByDeleted(const replica::Replica& replica, const raft::EntryMeta& entry, Offset start) {
  if (entry.first_index() <= replica.first_index()) return true;
  return entry.base_offset <= start && entry.first_index() <= replica.applied().index + 1;
}

}  // namespace

void Retention::Delete(Offset before, bool spares_open, Callback<model::DeleteRecordsOutcome> done) {
  if (const Status writable = replica_.writable(); !writable.ok())
    return done(
        {writable.error().code == ErrorCode::kNotLeader ? replicas_.WhyNotServing() : writable.error(), Offset(-1)});
  const Offset end = replica_.high_watermark();
  if (before == model::kAllRecords) before = end;
  if (before < Offset(0) || before > end) {
    return done({Error{ErrorCode::kOffsetOutOfRange,
                       std::format("offset {} is not between 0 and the high watermark {}", before.value, end.value)},
                 Offset(-1)});
  }
  std::optional<Error> incomplete;
  if (const Offset stable = context_.last_stable_offset(); spares_open && stable < before) {
    incomplete = Error{ErrorCode::kTimedOut, std::format("a transaction is open at offset {}", stable.value)};
    before = stable;
  }
  if (before <= context_.log_start_offset()) return done({incomplete, context_.log_start_offset()});
  MoveLogStart(before, [this, incomplete, answer = std::move(done)](const Status& status) mutable {
    if (!status.ok()) return answer({status.error(), Offset(-1)});
    answer({incomplete, context_.log_start_offset()});
  });
}

void Retention::Close() { local_retention_timer_.Cancel(); }

// No replica could apply a start beyond the log's end. The offset may come from entries that a store or a sink
// returned.
void Retention::MoveLogStart(Offset to, log::DoneCallback done) {
  if (to > replica_.high_watermark()) {
    return done(Error{ErrorCode::kOffsetOutOfRange,
                      std::format("the log cannot start at offset {}, which is not committed", to.value)});
  }
  replica::Proposal proposal;
  proposal.kind = raft::EntryKind::kLogStart;
  proposal.body = EncodeLogStart(to);
  auto shared = std::make_shared<log::DoneCallback>(std::move(done));
  const auto proposed = replica_.Propose(std::move(proposal), replica::WaitFor::kCommitted,
                                         [shared](Status status) { (*shared)(std::move(status)); });
  if (!proposed.ok()) (*shared)(proposed.error());
}

void Retention::OnApplied(const log::Entry& entry) {
  context_.retention.segments.Add(entry, context_.settings);
  if (entry.meta.is_gap() && ForgottenIn(entry) != records::kNoProducerId)
    context_.retention.forgotten_before = entry.meta.next_offset();
  if (HasRecords(entry) && !metadata::IsInternalTopic(context_.topic)) {
    if (const auto batch = records::BatchView::Parse(entry.body); batch.ok())
      context_.retention.hidden.Apply(*batch, entry.meta.base_offset);
  }
  expiry_.OnApplied(entry);
}

// A follower may have had no check of its own while all of the log was expired.
void Retention::OnLogStart() {
  if (context_.state.log_start() >= replica_.high_watermark())
    context_.retention.segments.CloseIfExpired(context_.settings, NowMs());
  context_.retention.segments.DropBefore(context_.state.log_start());
  CutOff();
}

void Retention::OnRestored() {
  context_.retention.segments.NotePolicy(context_.settings);
  expiry_.Forget();
  LimitProducers();
}

// Kafka's local retention takes whole segments. Where they are unknown, the end of the actual tier stands in.
Offset Retention::ReleasedToTier() const {
  const Segments& segments = context_.retention.segments;
  const metadata::TopicSettings& settings = context_.settings;
  Offset released = std::max(context_.retention.tier_end, context_.log_start_offset());
  if (!segments.Holding(released)) return replica_.first_offset();
  if (settings.local_retention_bytes >= 0)
    released = segments.SkipExcess(released, static_cast<uint64_t>(settings.local_retention_bytes));
  if (settings.local_retention_ms >= 0) released = segments.SkipOlder(released, NowMs() - settings.local_retention_ms);
  return std::min(released, archive_.manifest().end.offset);
}

void Retention::NoteTierEnd() {
  if (!context_.settings.tiered) return;
  RetentionState& state = context_.retention;
  const Offset released = ReleasedToTier();
  state.tier_end = std::max(state.tier_end, state.segments.RoundDown(released).value_or(released));
}

// If it comes to nothing, the next check tries again.
void Retention::DeleteDisabledTier() {
  if (!context_.settings.deletes_tier || !replica_.is_ready() || replica_.closing()) return;
  const Offset start = std::min(context_.retention.tier_end, context_.last_stable_offset());
  if (start <= context_.log_start_offset()) return;
  CHRONIK_LOG(kInfo) << "'" << context_.topic << "' partition " << context_.ref.partition << ": records before offset "
                     << start << " are deleted with the tier, by remote.log.delete.on.disable";
  MoveLogStart(start, [](const Status&) {});
}

void Retention::OnSettings() {
  context_.retention.segments.NotePolicy(context_.settings);
  expiry_.Forget();
  SetStorePolicy();
  DeleteDisabledTier();
}

// Files are closed by age so that they can expire as a whole. A log that never expires would only get more of them.
void Retention::SetStorePolicy() {
  const metadata::TopicSettings& settings = context_.settings;
  const auto segment_ms = static_cast<uint64_t>(settings.segment_ms);
  const bool expires = settings.retention_ms >= 0 || settings.retention_bytes >= 0 || settings.tiered;
  replica_.store().SetPolicy(replica_.handle(), {.struct_size = sizeof(chr_log_policy),
                                                 .reserved = 0,
                                                 .segment_bytes = static_cast<uint64_t>(settings.segment_bytes),
                                                 .segment_ms = expires ? segment_ms : 0,
                                                 .erase_ms = kEraseMs});
}

void Retention::LimitProducers() {
  const size_t forgotten = producer_share_.Enforce(context_.state.mutable_producers(), context_.AgreedNow());
  context_.metrics.OnProducersForgotten(forgotten);
}

void Retention::FreeDeleted() {
  LimitProducers();
  CutOff();
  CutOffArchived();
  archive_.Wake();
}

void Retention::Retain(bool disk_almost_full) {
  const size_t expired =
      context_.state.mutable_producers().Expire(context_.AgreedNow(), producer_share_.pool().expiration);
  const Offset tier_end = context_.retention.tier_end;
  context_.retention.segments.CloseIfExpired(context_.settings, NowMs());
  NoteTierEnd();
  // A restart would undo these changes, and no entry may come that causes a checkpoint.
  const bool changed = expired > 0 || context_.retention.tier_end != tier_end;
  if (changed && !replica_.closing() && !replica_.writes_refused()) replica_.SaveCheckpoint([](const Status&) {});
  FreeDeleted();
  DeleteDisabledTier();
  expiry_.DropTruncated();
  if (expiry_.running() || !replica_.is_ready() || replica_.closing()) return;
  // Expired records are not worth an outage.
  const bool needs_space = disk_almost_full || replica_.disk_full() || replica_.has_full_follower();
  const bool exact = context_.settings.retention_exact || needs_space || CHRONIK_MUTANT(retention_ignores_segments);
  expiry_.Run(exact ? ExpirySearch::Step::kBatch : ExpirySearch::Step::kSegment,
              [this](Offset start) { RetainFrom(start); });
}

void Retention::RetainFrom(Offset start) {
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
  const Offset start = context_.state.log_start();
  replica_.FindEntry(log::ReadBy::kOffset, start.value, [this, start](const auto& entry) {
    if (entry.ok() && entry->has_value() && !replica_.closing() && PrecededByDeleted(replica_, (*entry)->meta, start))
      return CutOffBefore((*entry)->meta.first_index(), start);
    cutting_off_ = false;
  });
}

// Each replica decides this for itself, from the manifest that it has applied and from what its own sink holds.
void Retention::CutOffArchived(bool all) {
  if (!archive_.tiered() || replica_.closing()) return;
  const int64_t oldest =
      context_.settings.local_retention_ms < 0 ? INT64_MIN : NowMs() - context_.settings.local_retention_ms;
  // Local retention keeps whole chunks, which may be more than a full disk has room for. A full follower that lacks
  // a batch cannot apply the archive entries behind it, and gets past it only by a snapshot.
  const int64_t bytes =
      all || replica_.disk_full() || replica_.has_full_follower() ? 0 : context_.settings.local_retention_bytes;
  const LogIndex first = archive::FirstLocalIndex(archive_.manifest(), archive_.local_log(), bytes, oldest);
  if (first <= replica_.first_index()) return;
  CHRONIK_CHECK(archive::IsVerifiedUpTo(archive_.manifest(), replica_.first_index(), first))
      << context_.name() << ": an entry before " << first << " is in no verified chunk";
  local_retention_timer_.Start(kLocalRetentionRetry, [this] { CutOffArchived(); });
  archive_.FindInSink(first, [this](LogIndex found) {
    // The leader may have changed the manifest meanwhile.
    const bool droppable =
        found > replica_.first_index() && archive::IsVerifiedUpTo(archive_.manifest(), replica_.first_index(), found);
    if (!droppable || !archive_.tiered() || std::exchange(cutting_off_, true)) return;
    archive_.OnLeavingDisk(found);
    CutOffBefore(found, cut_off_);
  });
}

// Every truncation of the prefix passes here.
void Retention::CutOffBefore(LogIndex first, Offset start) {
  const LogIndex backed_up = AwaitsBackup(context_, archive_) ? archive_.manifest().end.index + 1 : first;
  const LogIndex needed = replicas_.FirstNeeded(std::min(first, backed_up));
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
