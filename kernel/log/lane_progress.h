// SPDX-License-Identifier: Apache-2.0
// The progress of one lane of the log store, as evidence for health.
#pragma once

#include <cstdint>
#include <optional>

#include "kernel/base/clock.h"
#include "kernel/base/result.h"

namespace chronik::log {

struct LaneProgress {
  uint64_t submitted = 0;                      // writes; they are numbered from 1
  uint64_t newest_done = 0;                    // the highest number of a write that has succeeded
  uint64_t oldest_write = 0;                   // that is unanswered; 0: none
  uint64_t oldest_read = 0;                    // likewise
  uint64_t refusals = 0;                       // of writes
  Error refusal = {};                          // the latest
  std::optional<Duration> fastest_write = {};  // of the synced appends since LogStore::TakeProgressOf
};

}  // namespace chronik::log
