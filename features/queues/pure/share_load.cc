// SPDX-License-Identifier: Apache-2.0
#include "features/queues/pure/share_load.h"

#include <tuple>

namespace chronik::groups {
namespace {

// A move takes a heartbeat, so a shorter memory would have members chase every burst.
constexpr std::chrono::seconds kLoadMemory{15};
// Longer than a restart of a crashed member usually takes.
constexpr std::chrono::seconds kNeglectedAfter{20};
constexpr std::chrono::seconds kNeglectMemory{60};

void Remember(bool holds, Instant now, std::optional<Instant>& until, Duration memory = kLoadMemory) {
  if (holds) until = now + memory;
  if (until && *until <= now) until.reset();
}

}  // namespace

bool ShareLoad::Note(const share::Report& report, Instant now) {
  if (report.error) return false;
  const std::tuple before(leader(), busy(), backlog(), neglected());
  const bool waiting = report.lag > report.locks && !report.exhausted;
  const bool untouched = waiting && report.locks == 0 && report.start == start_;
  untouched_since_ = untouched ? std::optional(untouched_since_.value_or(now)) : std::nullopt;
  Remember(now - untouched_since_.value_or(now) >= kNeglectedAfter, now, neglected_until_, kNeglectMemory);
  waiting_since_ = waiting ? std::optional(waiting_since_.value_or(now)) : std::nullopt;
  // At this pace the lag is gone within two more reports, which is before a member could have moved.
  const bool ends_soon = report.lag < lag_ && report.lag <= 2 * (lag_ - report.lag);
  lag_ = report.lag;
  Remember(!ends_soon && now - waiting_since_.value_or(now) >= kShareLoadInterval, now, backlog_until_);
  Remember(waiting || report.locks > 0 || report.start != start_.value_or(report.start), now, busy_until_);
  leader_ = report.leader;
  start_ = report.start;
  return before != std::tuple(leader(), busy(), backlog(), neglected());
}

}  // namespace chronik::groups
