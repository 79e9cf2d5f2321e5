// SPDX-License-Identifier: Apache-2.0
#include "features/queues/pure/key_gate.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "kernel/base/mutation.h"

namespace chronik::share {
namespace {

constexpr size_t kMapNodeBytes = 64;

bool IsDoneIn(const Progress& progress, Offset offset) {
  const auto run = std::ranges::upper_bound(progress.runs, offset, {}, &Run::end);
  if (offset < progress.start) return true;
  if (run == progress.runs.end()) return false;
  return run->state == State::kDone || (run->is_dead() && CHRONIK_MUTANT(dead_record_frees_its_key));
}

}  // namespace

KeyGate::KeyGate(const Progress& stored, bool ordered)
    : ordered_(ordered),
      inherited_end_(stored.runs.empty() ? stored.start : stored.runs.back().end),
      backlogs_(stored.backlogs) {}

int64_t KeyGate::room() const {
  const int64_t taken = std::ssize(entries_) + std::ssize(scans_) - (has_backlogs_ ? blocked_ : 0);
  return std::max<int64_t>(window_ - taken, 0);
}

// --- reading keys

std::optional<Offset> KeyGate::NextRead(const Delivery& delivery, Offset end) const {
  if (!started_) return std::nullopt;
  const std::optional<Offset> for_window = NextWindowRead(delivery, end);
  if (for_window && reads_ % 2 == 0) return for_window;
  for (size_t i = 0; i < scans_.size(); ++i) {
    if (const Offset from = scans_[(reads_ / 2 + i) % scans_.size()]; from < end) return from;
  }
  return for_window;
}

// While records are on offer, a quarter of the window must be free, so that a batch is not decompressed for each of its
// records.
std::optional<Offset> KeyGate::NextWindowRead(const Delivery& delivery, Offset end) const {
  const Offset from = delivery.FirstUnfinished(known_end_);
  if (from >= end || room() == 0) return std::nullopt;
  if (4 * room() < window_ && delivery.Next(kNewcomer, Offset(0), known_end_)) return std::nullopt;
  return from;
}

// No record beyond the window is delivered, so one that is done there cannot come back, even before the next commit:
// it was committed as done, or as dead and has its letter, or it has been deleted. Or its backlog brings it back.
void KeyGate::Learn(Delivery& delivery, Offset from, std::span<const KeyedRecord> records, Offset end) {
  ++reads_;
  backlogs_.Scan(from, records, end);
  std::vector<Range> gaps;
  std::vector<Offset> blocked;
  std::vector<Offset> set_aside;
  const auto pass_to = [&](Offset offset) {
    if (offset > known_end_) gaps.push_back({std::exchange(known_end_, offset), offset});
  };
  for (const KeyedRecord& record : records) {
    if (record.offset < known_end_) continue;
    pass_to(record.offset);
    if (delivery.FirstUnfinished(record.offset) == record.offset) {
      if (JoinsBacklog(record)) {
        backlogs_.Append(*record.key, record.offset);
        set_aside.push_back(record.offset);
      } else if (room() == 0) {
        end = record.offset;
        break;
      } else if (!Enter(record)) {
        blocked.push_back(record.offset);
      }
    }
    known_end_ = record.offset + 1;
  }
  pass_to(end);
  delivery.SkipGaps(gaps);
  delivery.SetBlocked(blocked, true);
  delivery.SetAside(set_aside);
  ResumeBacklogs(delivery);
}

bool KeyGate::JoinsBacklog(const KeyedRecord& record) const {
  if (!record.key || record.offset < inherited_end_) return false;
  return backlogs_.Find(*record.key) != nullptr || (ordered_ && has_backlogs_ && counts_.contains(*record.key));
}

// Returns whether it is the record's turn.
bool KeyGate::Enter(const KeyedRecord& record) {
  const bool blocked = record.key && counts_[*record.key]++ > 0 && ordered_;
  entries_.push_back({record, blocked});
  blocked_ += blocked ? 1 : 0;
  return !blocked;
}

// --- freeing keys

// An earlier record of the key may be unfinished until the window has reached the backlog.
bool KeyGate::IsDue(Key key) const {
  const Backlog* const backlog = backlogs_.Find(key);
  return backlog != nullptr && backlog->first < known_end_ && (!counts_.contains(key) || (!ordered_ && room() > 0));
}

void KeyGate::ResumeBacklogs(Delivery& delivery) {
  known_end_ = delivery.FirstUnfinished(known_end_);
  scans_.clear();
  std::vector<Offset> resumed;
  for (const Key key : backlogs_.keys()) {
    while (IsDue(key)) {
      const std::optional<Offset> offset = backlogs_.TakeFirst(key);
      if (!offset) {
        scans_.push_back(backlogs_.Find(key)->first);
        break;
      }
      Enter({*offset, key});
      resumed.push_back(*offset);
    }
  }
  delivery.BringBack(resumed);
}

void KeyGate::OnLogStart(Delivery& delivery, Offset log_start) {
  if (log_start <= log_start_) return;
  log_start_ = log_start;
  backlogs_.OnLogStart(log_start);
  if (started_) ResumeBacklogs(delivery);
}

Progress KeyGate::BeginCommit(const Delivery& delivery) {
  Progress progress = delivery.progress();
  for (Entry& entry : entries_) entry.finishing = IsDoneIn(progress, entry.offset);
  backlogs_.AddTo(progress);
  return progress;
}

// A blocked record is done before its turn only if it has been deleted, which frees no key.
void KeyGate::OnCommitted(Delivery& delivery) {
  started_ = true;
  std::set<Key> freed;
  std::vector<Offset> unblocked;
  size_t kept = 0;
  for (Entry entry : entries_) {
    if (entry.finishing) {
      if (entry.key && --counts_.at(*entry.key) == 0) counts_.erase(*entry.key);
      if (entry.key && !entry.blocked) freed.insert(*entry.key);
      continue;
    }
    if (entry.blocked && freed.erase(*entry.key) > 0) {
      entry.blocked = false;
      unblocked.push_back(entry.offset);
    }
    entries_[kept++] = entry;
  }
  entries_.resize(kept);
  if (entries_.size() < entries_.capacity() / 4) entries_.shrink_to_fit();
  blocked_ = std::ranges::count(entries_, true, &Entry::blocked);
  delivery.SetBlocked(unblocked, false);
  ResumeBacklogs(delivery);
}

// --- reports

// The first batch beyond the window stays as an empty one, which shows that the offsets before it have no records.
void KeyGate::Clip(std::vector<Batch>& batches) const {
  const auto last = std::ranges::lower_bound(batches, known_end_, {}, &Batch::end);
  if (last == batches.end()) return;
  *last = {Limit(last->first), known_end_, last->deliverable};
  batches.erase(last + 1, batches.end());
}

bool KeyGate::IsStalledByPauses(const Delivery& delivery, Offset end) const {
  return known_end_ < end && room() == 0 && scans_.empty() && delivery.WaitsForPauses() &&
         !delivery.Next(kNewcomer, Offset(0), known_end_);
}

std::vector<Blocker> KeyGate::ListBlockers(size_t most) const {
  std::vector<Blocker> blockers;
  for (const Entry& entry : entries_) {
    if (!entry.key || entry.blocked || !ordered_) continue;
    const Backlog* const backlog = backlogs_.Find(*entry.key);
    const int64_t waiting = counts_.at(*entry.key) - 1 + (backlog != nullptr ? backlog->records : 0);
    if (waiting > 0) blockers.push_back({entry.offset, waiting, window_});
  }
  std::ranges::sort(blockers, {}, [](const Blocker& blocker) { return std::tuple(-blocker.waiting, blocker.offset); });
  blockers.resize(std::min(blockers.size(), most));
  return blockers;
}

size_t KeyGate::bytes() const {
  return entries_.capacity() * sizeof(Entry) + counts_.size() * kMapNodeBytes + backlogs_.bytes();
}

}  // namespace chronik::share
