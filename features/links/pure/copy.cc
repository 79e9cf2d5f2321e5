// SPDX-License-Identifier: Apache-2.0
#include "features/links/pure/copy.h"

#include <algorithm>
#include <format>
#include <utility>

#include "features/links/pure/batches.h"
#include "kernel/base/invariant.h"
#include "kernel/base/mutation.h"
#include "kernel/records/control.h"

namespace chronik::link {
namespace {

using std::chrono::milliseconds;

constexpr size_t kBatchesPerFetch = 2000;      // each entry costs memory beyond its bytes
constexpr int64_t kLagMax = int64_t{1} << 46;  // bounds the batches of a gap
constexpr std::chrono::seconds kGainWindow{3};
constexpr std::chrono::seconds kNoLagHoldsFor{5};  // after that, the source may well have more

records::BatchView ViewOf(const Bytes& batch) { return *records::BatchView::Parse(batch); }

Error Truncated(const std::string& evidence) {
  return {ErrorCode::kOffsetOutOfRange, "the source was truncated, and " + evidence};
}

milliseconds TombstoneLife(const metadata::TopicSettings& settings) {
  return std::max<milliseconds>(milliseconds(settings.delete_retention_ms), Copy::kTombstoneLifeMin);
}

}  // namespace

void Copy::OnLog(LocalLog log, WallTime now) {
  log_ = std::move(log);
  const bool has_start = log_.start >= std::min(source_start_, log_.stable) || Keeps(now);
  if (goal_ && log_.end.value >= goal_->value && has_start) {
    reached_ = goal_->time;
    goal_.reset();
  }
  if (source_end_ < Offset(0) || (last_lag_ && std::chrono::abs(now - last_lag_->time) < kGainWindow)) return;
  const Sample lag{source_end_ - log_.end, now};
  if (last_lag_) gain_per_second_ = (last_lag_->value - lag.value) * 1000 / (now - last_lag_->time).count();
  last_lag_ = lag;
}

Position Copy::Next(WallTime now) {
  asked_at_ = now;
  asked_.offset = next_offset();
  const bool follows = asked_.offset == log_.end && !CHRONIK_MUTANT(link_trusts_the_source);
  asked_.epoch = follows && log_.state ? log_.state->epoch : -1;
  confirmed_ |= !follows || !log_.state || log_.state->last_batch == 0;
  confirming_ = !confirmed_;
  if (confirming_) asked_.offset = log_.end - 1;
  asked_.max_bytes = confirmed_ ? max_bytes_ : confirm_bytes_;
  asked_.exact_end = source_behind_ || log_.settings.link == metadata::LinkPhase::kDraining;
  return asked_;
}

Position Copy::AskForRange(WallTime now) {
  Next(now);
  asked_.offset = Offset(-1);  // below every log start
  return asked_;
}

Result<std::vector<Entry>> Copy::OnFetched(const LocalLog& log, const Fetched& fetched, WallTime now) {
  if (log.end != log_.end || log.state != log_.state || log.sealed() || (log.state && log.state->cut) ||
      (!IsCopied(log.settings.link) && !fetched.seeded))
    return std::vector<Entry>();
  log_ = log;
  if (fetched.error) return *fetched.error;
  if (log.state && log.state->diverged && fetched.start >= log.end)
    return Truncated(std::format("has since deleted all offsets before {}", log.end.value));
  if (log.state && log.state->diverged && log.state->epoch < 0 && log.state->last_batch == 0)
    return Truncated("the copy has neither a leader epoch nor a whole last batch to compare");
  if (!log.state && log.end > Offset(0))
    return Error{ErrorCode::kPolicyViolation, "the log was restored without its position at the source"};
  if (fetched.seeded) return OnSeeded(fetched, now);
  CHRONIK_RETURN_IF_ERROR(CheckSourceRange(fetched));
  if (const auto state = KeepUnproven(fetched, now)) return std::vector<Entry>{*state};
  if (confirming_) {
    CHRONIK_RETURN_IF_ERROR(Confirm(fetched));
    return std::vector<Entry>();
  }
  watched_ = true;
  if (const auto state = KeepProtected(fetched, now)) return std::vector<Entry>{*state};
  const Offset known_end = source_end_;
  source_start_ = fetched.start;
  NoteSourceEnd(fetched.end);
  // A new leader of the source may have an earlier start, and then nothing is to be skipped.
  if (asked_.offset != std::max(log.end, fetched.start)) return std::vector<Entry>();

  auto batches = CheckBatches(fetched.batches, log.end, fetched.end, kBatchesPerFetch,
                              static_cast<size_t>(log.settings.max_decompressed_bytes));
  if (!batches.ok()) return batches.error();
  if (batches->empty() && fetched.comes_first && asked_.offset < std::min(known_end, fetched.end))
    return Error{ErrorCode::kCorruptMessage,
                 std::format("the source sends no whole batch at offset {}", asked_.offset.value)};
  CHRONIK_RETURN_IF_ERROR(CheckTombstones(*batches, now));
  const bool too_many = batches->size() == kBatchesPerFetch;
  max_bytes_ = too_many ? static_cast<uint32_t>(batches->back().data() - batches->front().data())
                        : std::min(max_bytes_ + max_bytes_ / 8, kFetchBytesMax);

  // The source's start may lie inside a batch, so only a batch or the source's end tells where the copy goes on.
  Offset first = asked_.offset == fetched.end ? fetched.end : log.end;
  if (!batches->empty()) first = std::clamp(ViewOf(batches->front()).base_offset(), log.end, asked_.offset);
  if (Keeps(now) && first > log.end && first - log.end < std::ssize(log.open_transactions))
    return Error{ErrorCode::kPolicyViolation,
                 "the records that it keeps have transactions that the source no longer ends"};
  CopyState state = log.state.value_or(CopyState());
  // The first batch may begin before the source's start. The seed gives up these records once the copy has them.
  if (!log.state && keep_rules_.lost_seed && first < fetched.start)
    state.kept = Kept{fetched.start, now, keep_rules_.releases};
  return PlanEntries(*std::move(batches), first, state, now);
}

// The seed has been compared with the source's cut, so it needs no confirmation.
Result<std::vector<Entry>> Copy::OnSeeded(const Fetched& fetched, WallTime now) {
  auto batches = CheckBatches(fetched.batches, log_.end, fetched.end, kBatchesPerFetch,
                              static_cast<size_t>(log_.settings.max_decompressed_bytes));
  if (!batches.ok()) return batches.error();
  if (batches->empty()) return Error{ErrorCode::kTimedOut, "the topic that was left behind cannot be read"};
  confirmed_ = watched_ = true;
  confirming_ = false;
  asked_at_ = now;
  const Offset first = std::clamp(ViewOf(batches->front()).base_offset(), log_.end, next_offset());
  CopyState state = log_.state.value_or(CopyState());
  // The source has deleted records that this cluster had not, and no other copy of them may be left.
  if (!log_.state && fetched.start < source_start_)
    state.kept = Kept{std::min(source_start_, fetched.end), now, keep_rules_.releases};
  return PlanEntries(*std::move(batches), first, state, now);
}

// Returns the state to store if no record is left by which the source could be compared with the copy.
std::optional<CopyState> Copy::KeepUnproven(const Fetched& fetched, WallTime now) const {
  const bool unproven = !watched_ && fetched.start >= log_.end && source_start_ < log_.end && log_.start < log_.end;
  if (CHRONIK_MUTANT(link_deletes_without_proof)) return std::nullopt;
  if (!unproven || !log_.state || log_.state->kept.value_or(Kept()).before == log_.end) return std::nullopt;
  return CopyState{.offset = log_.end,
                   .epoch = log_.state->epoch,
                   .complete_at = log_.state->complete_at,
                   .kept = Kept{log_.end, now, keep_rules_.releases}};
}

// Returns the state to store if the source has deleted further records of a protected topic.
std::optional<CopyState> Copy::KeepProtected(const Fetched& fetched, WallTime now) const {
  const Offset before = std::min(fetched.start, log_.end);
  if (!keep_rules_.is_protected || !log_.state || before <= log_.start || StillKept()) return std::nullopt;
  return CopyState{.offset = log_.end,
                   .epoch = log_.state->epoch,
                   .complete_at = log_.state->complete_at,
                   .diverged = log_.state->diverged,
                   .kept = Kept{before, now, keep_rules_.releases}};
}

std::optional<Kept> Copy::StillKept() const {
  const std::optional<Kept> kept = log_.state ? log_.state->kept : std::nullopt;
  return kept && log_.start < kept->before ? kept : std::nullopt;
}

// The offset up to which the log start may follow the source's. A protected topic gives up only records that have been
// kept for retention.ms: retention, which the protection does not stop, would have deleted them too.
Offset Copy::StartLimit(WallTime now) const {
  const std::optional<Kept> kept = StillKept();
  const bool expired = kept && keep_rules_.retention_ms >= 0 && (now - kept->since).count() > keep_rules_.retention_ms;
  if (keep_rules_.is_protected && log_.start < log_.end) return kept && expired ? kept->before : log_.start;
  return kept && !expired && keep_rules_.releases <= kept->release ? log_.start : kNoLimit;
}

// A protected topic with retention always trails its source, which is nothing to report.
Offset Copy::KeptBefore(WallTime now) const {
  const std::optional<Kept> kept = StillKept();
  return kept && Keeps(now) && !(keep_rules_.is_protected && keep_rules_.retention_ms >= 0) ? kept->before : Offset(-1);
}

std::optional<Missed> Copy::UnacceptedMissed() const {
  const std::optional<Missed> missed = log_.state ? log_.state->missed : std::nullopt;
  return missed && keep_rules_.releases <= missed->release ? missed : std::nullopt;
}

// Offsets that the source deleted before the copy began are no loss. A gap may be planned twice, if only its state was
// committed the first time.
std::optional<Missed> Copy::MissedUpTo(Offset first) const {
  if (!log_.state) return std::nullopt;
  const Offset from = std::max(log_.end, log_.state->missed.value_or(Missed()).before);
  if (first <= from || !keep_rules_.counts_missed) return log_.state->missed;
  return Missed{UnacceptedMissed().value_or(Missed()).offsets + (first - from), first, keep_rules_.releases};
}

std::vector<Entry> Copy::OnRefused(const Error& error) const {
  if (error.code != ErrorCode::kOffsetOutOfRange || !log_.state || log_.state->diverged || log_.start == log_.end)
    return {};
  return {CopyState{.offset = log_.end,
                    .epoch = log_.state->epoch,
                    .complete_at = log_.state->complete_at,
                    .diverged = true,
                    .kept = log_.state->kept}};
}

// A new leader's high watermark may lag, so only an exact end proves a truncation. The next fetch asks for one.
Status Copy::CheckSourceRange(const Fetched& fetched) {
  source_behind_ = fetched.end < log_.end;
  source_ahead_ = fetched.end > log_.end;
  if (source_behind_) {
    const std::string ends = std::format("ends at {}, while the copy ends at {}", fetched.end.value, log_.end.value);
    return asked_.exact_end ? Truncated(ends) : Error{ErrorCode::kNotLeader, "the source's leader " + ends};
  }
  if (fetched.start < Offset(0) || fetched.end < fetched.start || fetched.end - log_.end > kLagMax)
    return Error{ErrorCode::kCorruptMessage, std::format("the source reports impossible offsets, {} to {}",
                                                         fetched.start.value, fetched.end.value)};
  return {};
}

Status Copy::Confirm(const Fetched& fetched) {
  const auto batch = records::BatchView::Parse(fetched.batches);
  if (batch.ok() ? !batch->crc_matches() : fetched.comes_first && !fetched.batches.empty())
    return Error{ErrorCode::kCorruptMessage,
                 std::format("the source's batch at offset {} is damaged", asked_.offset.value)};
  const uint32_t found = batch.ok() && batch->base_offset() < log_.end ? Fingerprint(*batch) : 0;
  if (found != 0 && log_.state && !HasFingerprint(*batch, log_.state->last_batch))
    return Truncated(std::format("has another record at offset {}", asked_.offset.value));
  const bool answered = batch.ok() || fetched.comes_first || fetched.start >= log_.end;
  if (answered && found == 0 && log_.state && log_.state->diverged)
    return Truncated(std::format("has since compacted offset {}", asked_.offset.value));
  confirmed_ = watched_ = answered;
  if (!answered) confirm_bytes_ = std::min(4 * confirm_bytes_, kFetchBytesMax);
  quiet_ = false;
  return {};
}

void Copy::NoteSourceEnd(Offset end) {
  if (!goal_) goal_ = {end.value, asked_at_};
  if (std::exchange(source_end_, end) != end || !asked_.exact_end || quiet_since_ > asked_at_) quiet_since_.reset();
  if (asked_.exact_end && !quiet_since_) quiet_since_ = asked_at_;
  quiet_ = quiet_since_ && asked_at_ - *quiet_since_ >= kQuietTime;
}

// Compaction removes a tombstone or a marker some time after the records that it concerns. A copy that has those
// records must not be later than that.
Status Copy::CheckTombstones(const std::vector<Bytes>& batches, WallTime now) const {
  if (!log_.settings.compact || !log_.state || source_start_ >= log_.end) return {};
  // Without its marker, an open transaction would get the outcome of its producer's next one. That allows no minimum.
  const milliseconds life =
      log_.stable < log_.end ? milliseconds(log_.settings.delete_retention_ms) : TombstoneLife(log_.settings);
  if (now - std::max(log_.state->complete_at, reached_.value_or(WallTime())) <= life) return {};
  Offset whole_end = log_.end;
  for (const Bytes& batch : batches) whole_end = whole_end + ViewOf(batch).record_count();
  if (batches.empty() || whole_end == ViewOf(batches.back()).next_offset()) return {};
  return Error{ErrorCode::kPolicyViolation,
               std::format("the copy is behind by more than delete.retention.ms, {}, so the source may have removed "
                           "tombstones or markers that it lacks",
                           log_.settings.delete_retention_ms)};
}

// The source has deleted the records between the log's end and `first`.
std::vector<Entry> Copy::PlanEntries(std::vector<Bytes> batches, Offset first, CopyState state, WallTime now) {
  CHRONIK_CHECK(first >= log_.end && !log_.sealed()) << "a copy is only appended to, and only before its seal";
  std::vector<Entry> entries;
  Offset end = log_.end;
  const auto store_state = [&](int32_t epoch, bool forgets_producers) {
    const WallTime complete_at = source_start_ >= log_.end ? asked_at_ : reached_.value_or(state.complete_at);
    entries.emplace_back(state = {.offset = end,
                                  .epoch = epoch,
                                  .complete_at = complete_at,
                                  .forgets_producers = forgets_producers,
                                  .kept = state.kept,
                                  .missed = MissedUpTo(first)});
  };
  const auto skip_to = [&](Offset offset) {
    for (; end < offset; end = end + std::min<int64_t>(offset - end, INT32_MAX))
      entries.emplace_back(records::BuildEmptyBatch(static_cast<int32_t>(std::min<int64_t>(offset - end, INT32_MAX))));
  };

  // The markers of open transactions may be among the deleted records.
  const bool overtaken = first > end;
  const bool outdated =
      log_.settings.compact && reached_ && *reached_ - state.complete_at > TombstoneLife(log_.settings) / 4;
  if (overtaken && Keeps(now)) {
    entries = AbortMarkers(log_, now);
    end = end + std::ssize(entries);
  }
  if (overtaken || !log_.state)
    store_state(-1, overtaken);
  else if (outdated || state.diverged)
    store_state(state.epoch, false);
  skip_to(first);
  if (const Offset start = std::min({source_start_, overtaken && !Keeps(now) ? end : log_.stable, StartLimit(now)});
      start > log_.start) {
    entries.emplace_back(LogStart{start});
    // A restore has no checkpoint, and finds the state only in what is left of the log.
    store_state(state.epoch, false);
  }

  for (Bytes& bytes : batches) {
    const records::BatchView batch = ViewOf(bytes);
    if (batch.partition_leader_epoch() != state.epoch) store_state(batch.partition_leader_epoch(), false);
    // An empty batch may be a marker without its record, which replicas could not apply.
    skip_to(batch.record_count() == 0 ? batch.next_offset() : batch.base_offset());
    if (batch.record_count() == 0) continue;
    end = batch.next_offset();
    // A producer's clock may be fast, but the copy cannot be newer than a goal that it has yet to reach.
    if (batch.max_timestamp() >= WallTime())
      newest_record_ = std::min(batch.max_timestamp(), goal_ ? goal_->time : now);
    entries.emplace_back(std::move(bytes));
  }
  return entries;
}

CopyReport Copy::Report(WallTime now) const {
  const CopyState state = log_.state.value_or(CopyState());
  if (state.sealed) return {.end = log_.end, .lag = 0, .lag_ms = 0, .sealed = true, .cut = state.cut};
  const std::optional<WallTime> as_of = std::max(reached_, newest_record_);
  const bool outdated = source_end_ == log_.end && as_of && now - *as_of > kNoLagHoldsFor;
  return {.end = log_.end,
          .lag = outdated ? -1 : std::max<int64_t>(source_end_ - log_.end, -1),
          .lag_ms = as_of ? std::max<int64_t>((now - *as_of).count(), 0) : -1,
          .gain_per_second = gain_per_second_,
          .drained = (quiet_ && log_.stable == source_end_) || CHRONIK_MUTANT(promotion_does_not_drain),
          .kept_before = KeptBefore(now),
          .missed = UnacceptedMissed().value_or(Missed()).offsets};
}

}  // namespace chronik::link
