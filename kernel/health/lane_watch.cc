// SPDX-License-Identifier: Apache-2.0
#include "kernel/health/lane_watch.h"

#include <string>

#include "kernel/base/mutation.h"
#include "kernel/health/conditions.h"
#include "kernel/health/disk_watch.h"

namespace chronik::health {

void LaneWatch::Observe(const log::LaneProgress& progress, Instant now) {
  if (progress.newest_done != last_.newest_done) succeeded_at_ = now;
  if (progress.oldest_write == 0 || progress.oldest_write != last_.oldest_write || CHRONIK_MUTANT(hung_disk_is_healthy))
    write_since_ = now;
  if (progress.oldest_read == 0 || progress.oldest_read != last_.oldest_read || CHRONIK_MUTANT(hung_disk_is_healthy))
    read_since_ = now;
  if (progress.refusals != last_.refusals) refused_at_ = now;
  if (progress.fastest_write) looks_slow_ = *progress.fastest_write >= DiskWatch::kSlowFrom;
  last_ = progress;
  now_ = now;
}

bool LaneWatch::wants_probe() const {
  return last_.oldest_write == 0 && (refuses() || looks_slow_ || now_ - succeeded_at_ >= kProbeAfter);
}

std::optional<model::Finding> LaneWatch::finding() const {
  if (hung())
    return Found("hung_disk", std::string("the log store leaves a ") +
                                  (write_since_ <= read_since_ ? "write" : "read") + " unanswered");
  if (!refuses()) return std::nullopt;
  switch (last_.refusal.code) {
    case ErrorCode::kNoSpace: return Found("full_disk", "the log store has no room for records");
    case ErrorCode::kTimedOut:
    case ErrorCode::kOverloaded: return Found("refused_writes", last_.refusal.message);
    default: return Found("failed_disk", last_.refusal.message);
  }
}

}  // namespace chronik::health
