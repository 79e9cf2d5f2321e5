// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/entries/progress.h"

#include <algorithm>

#include "kernel/base/wire.h"

namespace chronik::share {

uint64_t Progress::Lag(Offset log_start, Offset end) const {
  const auto overlap = [&](Offset from, Offset to) {
    return std::max<int64_t>(0, std::min(to, end) - std::max(from, log_start));
  };
  int64_t lag = overlap(start, end);
  for (const Run& run : runs) lag -= run.state == State::kDone ? overlap(run.first, run.end) : 0;
  return static_cast<uint64_t>(lag);
}

std::string EncodeProgress(const Progress& progress) {
  WireWriter out;
  out.PutVarint(static_cast<uint64_t>(progress.start.value));
  out.PutVarint(progress.redelivered);
  out.PutVarint(progress.given_up);
  for (const Run& run : progress.runs) {
    out.PutVarint(static_cast<uint64_t>(run.size()));
    out.PutVarint(uint64_t{run.deliveries} * 4 + static_cast<uint64_t>(run.state));
  }
  return std::string(AsText(out.bytes()));
}

Result<Progress> DecodeProgress(ByteView bytes) {
  WireReader in(bytes);
  const auto take = [&in](int64_t least, int64_t most) {
    const auto value = static_cast<int64_t>(in.TakeVarint());
    if (value < least || value > most) in.Fail();
    return in.ok() ? value : 0;
  };
  Progress progress{Offset(take(0, INT64_MAX)), {}, in.TakeVarint(), in.TakeVarint()};
  for (Offset first = progress.start; in.ok() && !in.done(); first = progress.runs.back().end) {
    const Offset end = first + take(1, INT64_MAX - first.value);
    const int64_t packed = take(0, int64_t{INT8_MAX} * 4);
    progress.runs.push_back({first, end, static_cast<State>(packed % 4), static_cast<uint8_t>(packed / 4)});
  }
  if (!in.ok()) return Error{ErrorCode::kCorrupt, "the progress of a share group is malformed"};
  return progress;
}

}  // namespace chronik::share
