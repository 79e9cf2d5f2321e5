// SPDX-License-Identifier: Apache-2.0
#include "features/queues/pure/share_load.h"

#include <tuple>

namespace chronik::groups {
namespace {

// A move takes a heartbeat, so a shorter memory would have members chase every burst.
constexpr std::chrono::seconds kLoadMemory{15};

void Remember(bool holds, Instant now, std::optional<Instant>& until) {
  if (holds) until = now + kLoadMemory;
  if (until && *until <= now) until.reset();
}

}  // namespace

bool ShareLoad::Note(const share::Report& report, Instant now) {
  if (report.error) return false;
  const std::tuple before(leader(), busy(), backlog());
  waiting_since_ = report.lag > report.locks ? std::optional(waiting_since_.value_or(now)) : std::nullopt;
  Remember(now - waiting_since_.value_or(now) >= kShareLoadInterval, now, backlog_until_);
  Remember(report.lag > 0 || report.start != start_.value_or(report.start), now, busy_until_);
  leader_ = report.leader;
  start_ = report.start;
  return before != std::tuple(leader(), busy(), backlog());
}

}  // namespace chronik::groups
