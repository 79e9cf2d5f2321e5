// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/entries/progress_change.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "kernel/base/crc32c.h"

namespace chronik::share {
namespace {

constexpr Offset kNoEnd(INT64_MAX);

// Looks up ascending offsets in ascending runs.
class RunCursor {
 public:
  explicit RunCursor(std::span<const Run> runs) : rest_(runs) {}

  // Returns the run from `at` on. Offsets between and behind the runs have never been delivered.
  Run MoveTo(Offset at) {
    while (!rest_.empty() && rest_.front().end <= at) rest_ = rest_.subspan(1);
    if (!Covers(at)) return {at, rest_.empty() ? kNoEnd : rest_.front().first};
    return {at, rest_.front().end, rest_.front().state, rest_.front().deliveries};
  }
  bool Covers(Offset at) const { return !rest_.empty() && rest_.front().first <= at; }

 private:
  std::span<const Run> rest_;
};

bool HaveOneState(const Run& a, const Run& b) { return a.state == b.state && a.deliveries == b.deliveries; }

void AppendRun(std::vector<Run>& runs, const Run& run) {
  if (!runs.empty() && runs.back().end == run.first && HaveOneState(runs.back(), run)) {
    runs.back().end = run.end;
  } else {
    runs.push_back(run);
  }
}

void PutRunChanges(WireWriter& out, const Progress& before, const Progress& after) {
  std::vector<Run> changes;
  RunCursor old_runs(before.runs);
  RunCursor new_runs(after.runs);
  for (Offset at = after.start; at < kNoEnd;) {
    const Run was = old_runs.MoveTo(at);
    Run run = new_runs.MoveTo(at);
    at = run.end = std::min(run.end, was.end);
    if (!HaveOneState(run, was)) AppendRun(changes, run);
  }
  out.PutVarint(changes.size());
  Offset previous = after.start;
  for (const Run& run : changes) {
    out.PutVarint(static_cast<uint64_t>(run.first - std::exchange(previous, run.end)));
    PutRun(out, run);
  }
}

// Takes the distance to an offset at or behind `from`.
Offset TakeOffset(WireReader& in, Offset from) {
  const uint64_t distance = in.TakeVarint();
  if (std::cmp_greater(distance, kNoEnd - from)) in.Fail();
  return in.ok() ? from + static_cast<int64_t>(distance) : from;
}

std::vector<Run> TakeRunChanges(WireReader& in, const Progress& before, Offset start) {
  std::vector<Run> changes;
  for (uint64_t left = in.TakeVarint(); left > 0 && in.ok(); --left)
    changes.push_back(TakeRun(in, TakeOffset(in, changes.empty() ? start : changes.back().end)));

  std::vector<Run> runs;
  RunCursor old_runs(before.runs);
  RunCursor new_runs(changes);
  for (Offset at = start; at < kNoEnd; at = runs.back().end) {
    const Run was = old_runs.MoveTo(at);
    const Run change = new_runs.MoveTo(at);
    AppendRun(runs, new_runs.Covers(at) ? change : Run{at, std::min(was.end, change.end), was.state, was.deliveries});
  }
  if (!runs.empty() && HaveOneState(runs.back(), {})) runs.pop_back();
  return runs;
}

// Zigzag, in unsigned arithmetic so that no input overflows.
void PutDifference(WireWriter& out, int64_t before, int64_t after) {
  const uint64_t difference = static_cast<uint64_t>(after) - static_cast<uint64_t>(before);
  out.PutVarint((difference << 1) ^ -(difference >> 63));
}

void TakeDifference(WireReader& in, int64_t& value) {
  const uint64_t zigzag = in.TakeVarint();
  value = static_cast<int64_t>(static_cast<uint64_t>(value) + ((zigzag >> 1) ^ -(zigzag & 1)));
}

const Backlog* FindBacklog(const Progress& progress, uint64_t key) {
  const auto found = std::ranges::lower_bound(progress.backlogs, key, {}, &Backlog::key);
  return found != progress.backlogs.end() && found->key == key ? &*found : nullptr;
}

void PutBacklogChanges(WireWriter& out, const Progress& before, const Progress& after) {
  WireWriter changes;
  uint64_t count = 0;
  uint64_t skipped = 0;
  for (const Backlog& was : before.backlogs) {
    const Backlog* const found = FindBacklog(after, was.key);
    const Backlog backlog = found != nullptr ? *found : Backlog{was.key, was.end, was.end, was.records};
    if (backlog == was) {
      ++skipped;
      continue;
    }
    ++count;
    changes.PutVarint(std::exchange(skipped, 0));
    PutDifference(changes, was.first.value, backlog.first.value);
    PutDifference(changes, was.end.value, backlog.end.value);
    PutDifference(changes, was.records, backlog.records);
  }
  out.PutVarint(count);
  out.PutRaw(changes.bytes());
  for (const Backlog& backlog : after.backlogs) {
    if (FindBacklog(before, backlog.key) == nullptr) PutBacklog(out, backlog);
  }
}

std::vector<Backlog> TakeBacklogChanges(WireReader& in, std::vector<Backlog> backlogs) {
  std::span<Backlog> rest(backlogs);
  for (uint64_t left = in.TakeVarint(); left > 0; --left) {
    const uint64_t skipped = in.TakeVarint();
    if (skipped >= rest.size()) in.Fail();
    if (!in.ok()) return {};
    Backlog& backlog = rest[skipped];
    for (int64_t* const field : {&backlog.first.value, &backlog.end.value, &backlog.records})
      TakeDifference(in, *field);
    rest = rest.subspan(skipped + 1);
  }
  std::erase_if(backlogs, [](const Backlog& backlog) { return backlog.first == backlog.end; });
  while (in.ok() && !in.done()) backlogs.push_back(TakeBacklog(in));
  std::ranges::sort(backlogs, {}, &Backlog::key);
  return backlogs;
}

}  // namespace

void PutChange(WireWriter& out, const Progress& before, const Progress& after) {
  out.Put(Crc32c(AsBytes(EncodeProgress(before))));
  out.PutVarint(static_cast<uint64_t>(after.start.value));
  out.PutVarint(after.redelivered);
  out.PutVarint(after.given_up);
  PutRunChanges(out, before, after);
  PutBacklogChanges(out, before, after);
}

std::optional<Progress> TakeChange(WireReader& in, ByteView encoded) {
  if (in.Take<uint32_t>() != Crc32c(encoded)) return std::nullopt;
  const Progress before = *DecodeProgress(encoded);
  Progress after{TakeOffset(in, Offset(0)), {}, in.TakeVarint(), in.TakeVarint()};
  after.runs = TakeRunChanges(in, before, after.start);
  after.backlogs = TakeBacklogChanges(in, before.backlogs);
  after.snapshot = before.snapshot;
  return after;
}

}  // namespace chronik::share
