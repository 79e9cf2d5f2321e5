// SPDX-License-Identifier: Apache-2.0
#include "features/queues/pure/delivery.h"

#include <algorithm>
#include <format>

#include "kernel/base/invariant.h"
#include "kernel/base/mutation.h"

namespace chronik::share {
namespace {

void AddAcquired(std::vector<Acquired>& all, const Run& run, int64_t range_size) {
  if (!all.empty() && all.back().end == run.first && all.back().deliveries == run.deliveries &&
      all.back().end - all.back().first < range_size) {
    all.back().end = run.end;
  } else {
    all.push_back({run.first, run.end, run.deliveries});
  }
}

}  // namespace

Delivery::Delivery(const Progress& progress)
    : start_(progress.start), redelivered_(progress.redelivered), given_up_(progress.given_up) {
  for (const Run& run : progress.runs) spans_.push_back({run});
}

// --- spans

// Returns the index of the span that begins at `offset`.
size_t Delivery::SplitAt(Offset offset) {
  if (offset > frontier()) spans_.push_back({{frontier(), offset}});
  auto at = std::ranges::upper_bound(spans_, offset, {}, &Span::end);
  if (at != spans_.end() && at->first < offset) {
    Span tail = *at;
    at->end = tail.first = offset;
    at = spans_.insert(at + 1, tail);
  }
  return static_cast<size_t>(at - spans_.begin());
}

std::span<Delivery::Span> Delivery::Cut(Offset first, Offset end) {
  if (first >= end) return {};
  const size_t from = SplitAt(first);
  const size_t to = SplitAt(end);
  return std::span(spans_).subspan(from, to - from);
}

// Moves the start, joins equal neighbours, and drops a tail that has never been delivered.
void Delivery::Tidy() {
  std::vector<Span> kept;
  const auto key = [](const Span& s) { return std::tie(s.state, s.deliveries, s.blocked, s.holder, s.until); };
  for (const Span& span : spans_) {
    CHRONIK_CHECK(span.first == (kept.empty() ? start_ : kept.back().end))
        << "the spans have a gap at offset " << span.first;
    if (kept.empty() && span.state == State::kDone) {
      start_ = span.end;
    } else if (!kept.empty() && key(kept.back()) == key(span)) {
      kept.back().end = span.end;
    } else {
      kept.push_back(span);
    }
  }
  if (!kept.empty() && kept.back().is_free() && kept.back().deliveries == 0) kept.pop_back();
  spans_ = std::move(kept);
}

void Delivery::Finish(Span& span) {
  if (span.is_dead()) given_up_ += static_cast<uint64_t>(span.size());
  changed_ |= span.state != State::kDone;
  span = {{span.first, span.end, State::kDone}};
}

// --- acquiring

// The number of records that may be delivered from the frontier on.
int64_t Delivery::Room() const {
  int64_t room = rules_.locks_max;
  for (const Span& span : spans_) room -= span.state != State::kDone && !span.blocked ? span.size() : 0;
  return std::max<int64_t>(room, 0);
}

std::optional<Offer> Delivery::Next(Holder holder, Offset floor, Offset end) const {
  bool holds_any = false;
  for (const Span& span : spans_) {
    if (span.holder == holder && span.deliveries >= rules_.deliveries_max) return std::nullopt;
    holds_any |= span.holder == holder;
  }
  std::optional<Offer> offer;
  const auto add = [&](Offset first, int64_t records) {
    if (records > 0) offer = offer ? Offer{offer->from, offer->records + records} : Offer{first, records};
  };
  for (const Span& span : spans_) {
    if (!span.is_free() || span.first < floor || span.first >= end) continue;
    if (NextIsLast(span)) return offer || holds_any ? offer : Offer{span.first, 1, true};
    add(span.first, span.size());
  }
  if (frontier() >= floor) add(frontier(), std::min(Room(), end - frontier()));
  return offer;
}

void Delivery::Skip(Offset first, Offset end) {
  for (Span& span : Cut(first, end)) {
    if (span.is_free()) Finish(span);
  }
}

std::vector<Acquired> Delivery::Acquire(const Demand& demand, std::span<const Batch> batches, Instant now,
                                        const std::function<bool(size_t)>& send) {
  CHRONIK_CHECK(demand.holder != 0) << "a lock needs a holder";
  std::vector<Acquired> acquired;
  const Offset first_new = frontier();
  const bool exact = demand.exact || demand.offer.alone;
  int64_t room = Room();
  int64_t wanted = demand.offer.records;
  Offset at = demand.offer.from;

  // Returns false if it stops before the end of the batch.
  const auto lock_in = [&](size_t batch) {
    bool sent = false;
    for (at = std::max(at, start_); at < batches[batch].end;) {
      const Span next = Cut(at, batches[batch].end).front();
      if (!next.is_free()) {
        at = next.end;
        continue;
      }
      const bool is_new = at >= first_new;
      const int64_t count = std::min({next.size(), is_new ? room : INT64_MAX, exact ? wanted : INT64_MAX});
      if (count == 0 || (NextIsLast(next) && !demand.offer.alone)) return false;
      if (!std::exchange(sent, true) && !send(batch)) return false;
      Span& span = Cut(at, at + count).front();
      if (span.deliveries++ > 0) redelivered_ += static_cast<uint64_t>(count);
      span.holder = demand.holder;
      span.until = now + rules_.lock_duration;
      AddAcquired(acquired, span, demand.range_size);
      room -= is_new ? count : 0;
      wanted -= count;
      at = span.end;
    }
    return true;
  };
  for (size_t i = 0; i < batches.size() && (wanted > 0 || !batches[i].deliverable); ++i) {
    const Offset records_from = std::max(at, batches[i].deliverable ? batches[i].first : batches[i].end);
    Skip(std::exchange(at, records_from), records_from);
    if (!lock_in(i)) break;
  }
  Tidy();
  return acquired;
}

// --- ending locks

Status Delivery::CheckHeld(Holder holder, const Acknowledgement& range) const {
  Offset at = std::max({range.first, start_, log_start_});
  for (auto span = std::ranges::upper_bound(spans_, at, {}, &Span::end);
       at < range.end && span != spans_.end() && span->holder == holder; ++span)
    at = span->end;
  if (at >= range.end) return {};
  return Error{
      ErrorCode::kInvalidRecordState,
      std::format("the member does not hold offset {}; a lock ends with its time, its session, or a change of leader",
                  at.value)};
}

Status Delivery::Acknowledge(Holder holder, std::span<const Acknowledgement> acknowledgements, Instant now) {
  for (const Acknowledgement& range : acknowledgements) CHRONIK_RETURN_IF_ERROR(CheckHeld(holder, range));
  for (const Acknowledgement& range : acknowledgements) {
    for (Span& span : Cut(std::max(range.first, log_start_), range.end)) {
      span.until = now + rules_.lock_duration;
      if (range.verdict != Verdict::kRenew) Unlock(span, range.verdict, now);
    }
  }
  Tidy();
  return {};
}

void Delivery::Unlock(Span& span, Verdict verdict, Instant now) {
  CHRONIK_CHECK(span.holder != 0 && span.deliveries > 0) << "offset " << span.first << " is not locked";
  changed_ = true;
  span.holder = 0;
  span.until.reset();
  if (verdict == Verdict::kUnsent && --span.deliveries > 0) redelivered_ -= static_cast<uint64_t>(span.size());
  if (verdict == Verdict::kRelease && span.deliveries >= rules_.deliveries_max) span.state = State::kExhausted;
  if (verdict == Verdict::kReject) span.state = State::kRejected;
  if (verdict == Verdict::kAccept || verdict == Verdict::kGap || (span.is_dead() && !rules_.dead_letters)) Finish(span);
  if (verdict == Verdict::kRelease) Pause(span, now);
}

// The end is rounded up by at most an eighth of the pause, so that neighbours merge and come back together.
void Delivery::Pause(Span& span, Instant now) const {
  if (!span.is_free() || span.deliveries == 0 || rules_.backoff == Duration(0)) return;
  Duration pause = rules_.backoff;
  for (int delivery = 1; delivery < span.deliveries && pause < rules_.backoff_max; ++delivery) pause *= 2;
  pause = std::min(pause, rules_.backoff_max);
  const Duration step = std::max(pause / 8, Duration(1));
  const Instant latest = now + pause + step - Duration(1);
  span.until = latest - latest.time_since_epoch() % step;
}

void Delivery::RestartPauses(Instant now) {
  for (Span& span : spans_) Pause(span, now);
}

void Delivery::ShortenPauses(Instant now) {
  for (Span& span : spans_) {
    if (span.holder != 0 || !span.until) continue;
    const std::optional<Instant> before = std::exchange(span.until, std::nullopt);
    Pause(span, now);
    span.until = std::min(span.until, before);
  }
}

void Delivery::ReleaseAll(Holder holder, Instant now) {
  for (Span& span : spans_) {
    if (span.holder == holder) Unlock(span, Verdict::kRelease, now);
  }
  Tidy();
}

void Delivery::Expire(Instant now) {
  for (Span& span : spans_) {
    if (!span.until || *span.until > now) continue;
    span.until.reset();
    if (span.holder != 0) Unlock(span, Verdict::kRelease, now);
  }
  Tidy();
}

void Delivery::Bury(Offset first, Offset end) {
  for (Span& span : Cut(first, end)) {
    if (span.is_dead()) Finish(span);
  }
  Tidy();
}

// A dead record still gets its letter. Other unfinished ones are given up without one.
void Delivery::OnLogStart(Offset log_start) {
  if (log_start <= log_start_) return;
  log_start_ = log_start;
  for (Span& span : Cut(start_, log_start)) {
    if (span.state == State::kAvailable) given_up_ += static_cast<uint64_t>(span.size());
    if (!span.is_dead()) Finish(span);
  }
  Tidy();
}

// --- key order

void Delivery::SetBlocked(std::span<const Offset> offsets, bool blocked) {
  for (const Offset offset : offsets) {
    for (Span& span : Cut(offset, offset + 1)) span.blocked = blocked && span.state == State::kAvailable;
  }
  if (!offsets.empty()) Tidy();
}

void Delivery::SetAside(std::span<const Offset> offsets) {
  for (const Offset offset : offsets) {
    Span& span = Cut(offset, offset + 1).front();
    CHRONIK_CHECK(span.is_free() && span.deliveries == 0) << "offset " << offset << " has been delivered";
    span.state = State::kDone;
  }
  if (!offsets.empty()) Tidy();
}

void Delivery::BringBack(std::span<const Offset> offsets) {
  if (offsets.empty()) return;
  if (const Offset first = std::ranges::min(offsets); first < start_)
    spans_.insert(spans_.begin(), Span{{first, std::exchange(start_, first), State::kDone}});
  for (const Offset offset : offsets) {
    Span& span = Cut(offset, offset + 1).front();
    if (span.state == State::kDone) span.state = State::kAvailable;
  }
  Tidy();
}

void Delivery::SkipGaps(std::span<const Range> gaps) {
  for (const Range& gap : gaps) Skip(gap.first, gap.end);
  if (!gaps.empty()) Tidy();
}

void Delivery::GiveUpGaps(std::span<const Range> gaps) {
  for (const Range& gap : gaps) {
    for (const Span& span : Cut(gap.first, gap.end))
      given_up_ += span.is_free() ? static_cast<uint64_t>(span.size()) : 0;
  }
  SkipGaps(gaps);
}

Offset Delivery::FirstUnfinished(Offset from) const {
  from = std::max({from, start_, log_start_});
  for (auto span = std::ranges::upper_bound(spans_, from, {}, &Span::end);
       span != spans_.end() && span->state == State::kDone; ++span)
    from = span->end;
  return from;
}

// --- reports

// A delivery counts once it has ended, so a change of leader uses up none.
Progress Delivery::progress() const {
  Progress progress{start_, {}, redelivered_, given_up_};
  std::vector<Run>& runs = progress.runs;
  for (Span span : spans_) {
    if (span.holder != 0) --span.deliveries;
    if (span.holder != 0 && CHRONIK_MUTANT(locked_records_are_stored_as_done)) span.state = State::kDone;
    if (!runs.empty() && runs.back().state == span.state && runs.back().deliveries == span.deliveries) {
      runs.back().end = span.end;
    } else {
      runs.push_back({span.first, span.end, span.state, span.deliveries});
    }
  }
  if (!runs.empty() && runs.back().state == State::kAvailable && runs.back().deliveries == 0) runs.pop_back();
  return progress;
}

std::optional<Instant> Delivery::next_expiry() const {
  std::optional<Instant> next;
  for (const Span& span : spans_) {
    if (span.until && (!next || span.until < next)) next = span.until;
  }
  return next;
}

bool Delivery::IsStalledByPauses(Offset end) const { return frontier() < end && Room() == 0 && WaitsForPauses(); }

bool Delivery::WaitsForPauses() const {
  const auto rests = [](const Span& span) { return span.holder == 0 && span.until; };
  const auto can_move = [](const Span& span) { return span.holder != 0 || span.is_free(); };
  return std::ranges::any_of(spans_, rests) && std::ranges::none_of(spans_, can_move);
}

uint64_t Delivery::locks() const {
  uint64_t locks = 0;
  for (const Span& span : spans_) locks += span.holder != 0 ? static_cast<uint64_t>(span.size()) : 0;
  return locks;
}

std::optional<Instant> Delivery::LastLockedAt(Holder holder) const {
  std::optional<Instant> until;
  for (const Span& span : spans_) {
    if (span.holder == holder) until = std::max(until, span.until);
  }
  return until ? std::optional(*until - rules_.lock_duration) : std::nullopt;
}

std::vector<Held> Delivery::ListHeld(Instant now) const {
  std::vector<Held> held;
  for (const Span& span : spans_) {
    const Acquired range{span.first, span.end, span.deliveries};
    if (span.is_dead()) held.push_back({range, Held::Why::kDead});
    if (span.until)
      held.push_back(
          {range, span.holder != 0 ? Held::Why::kLocked : Held::Why::kResting, *span.until - now, span.holder});
  }
  return held;
}

std::vector<Holding> Delivery::holdings() const {
  std::vector<Holding> all;
  for (const Span& span : spans_) {
    if (span.holder != 0) all.push_back({span.holder, span.deliveries >= rules_.deliveries_max});
  }
  std::ranges::sort(all);
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

}  // namespace chronik::share
