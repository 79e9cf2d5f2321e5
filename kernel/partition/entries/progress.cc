// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/entries/progress.h"

#include <algorithm>

namespace chronik::share {
namespace {

int64_t TakeBetween(WireReader& in, int64_t least, int64_t most) {
  const auto value = static_cast<int64_t>(in.TakeVarint());
  if (value < least || value > most) in.Fail();
  return in.ok() ? value : 0;
}

// No run has the length 0.
bool EndsRuns(WireReader in) { return in.TakeVarint() == 0; }

}  // namespace

uint64_t Progress::Lag(Offset log_start, Offset end) const {
  const auto overlap = [&](Offset from, Offset to) {
    return std::max<int64_t>(0, std::min(to, end) - std::max(from, log_start));
  };
  int64_t lag = overlap(start, end);
  for (const Run& run : runs) lag -= run.state == State::kDone ? overlap(run.first, run.end) : 0;
  for (const Backlog& backlog : backlogs) lag += std::min(backlog.records, overlap(backlog.first, backlog.end));
  return static_cast<uint64_t>(std::min(lag, overlap(start, end)));
}

void PutRun(WireWriter& out, const Run& run) {
  out.PutVarint(static_cast<uint64_t>(run.size()));
  out.PutVarint(uint64_t{run.deliveries} * 4 + static_cast<uint64_t>(run.state));
}

Run TakeRun(WireReader& in, Offset first) {
  const Offset end = first + TakeBetween(in, 1, INT64_MAX - first.value);
  const int64_t packed = TakeBetween(in, 0, int64_t{INT8_MAX} * 4);
  return {first, end, static_cast<State>(packed % 4), static_cast<uint8_t>(packed / 4)};
}

void PutBacklog(WireWriter& out, const Backlog& backlog) {
  out.Put(backlog.key);
  out.PutVarint(static_cast<uint64_t>(backlog.first.value));
  out.PutVarint(static_cast<uint64_t>(backlog.end.value) - static_cast<uint64_t>(backlog.first.value));
  out.PutVarint(static_cast<uint64_t>(backlog.records));
}

Backlog TakeBacklog(WireReader& in) {
  const auto key = in.Take<uint64_t>();
  const Offset first(TakeBetween(in, 0, INT64_MAX));
  const int64_t length = TakeBetween(in, 1, INT64_MAX - first.value);
  return {key, first, first + length, TakeBetween(in, 0, length)};
}

std::string EncodeProgress(const Progress& progress) {
  WireWriter out;
  out.PutVarint(static_cast<uint64_t>(progress.start.value));
  out.PutVarint(progress.redelivered);
  out.PutVarint(progress.given_up);
  for (const Run& run : progress.runs) PutRun(out, run);
  if (progress.snapshot != 0 || !progress.backlogs.empty()) {
    out.PutVarint(0);
    out.PutVarint(progress.snapshot);
    for (const Backlog& backlog : progress.backlogs) PutBacklog(out, backlog);
  }
  return std::string(AsText(out.bytes()));
}

Result<Progress> DecodeProgress(ByteView bytes) {
  WireReader in(bytes);
  Progress progress{Offset(TakeBetween(in, 0, INT64_MAX)), {}, in.TakeVarint(), in.TakeVarint()};
  for (Offset first = progress.start; !EndsRuns(in); first = progress.runs.back().end)
    progress.runs.push_back(TakeRun(in, first));
  if (!in.done()) {
    in.TakeVarint();
    progress.snapshot = in.TakeVarint();
  }
  const Offset frontier = progress.runs.empty() ? progress.start : progress.runs.back().end;
  while (in.ok() && !in.done()) {
    const Backlog backlog = TakeBacklog(in);
    if (backlog.first < progress.start || backlog.end > frontier) in.Fail();
    if (!progress.backlogs.empty() && backlog.key <= progress.backlogs.back().key) in.Fail();
    progress.backlogs.push_back(backlog);
  }
  if (!in.ok()) return Error{ErrorCode::kCorrupt, "the progress of a share group is malformed"};
  return progress;
}

}  // namespace chronik::share
