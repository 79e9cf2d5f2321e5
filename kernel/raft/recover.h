// SPDX-License-Identifier: Apache-2.0
// The gap in terms that a forced recovery (recover.cc) leaves in a log, and a check for that gap.
#pragma once

#include <cstdint>

namespace chronik::raft {

// A forced recovery raises the term by at least this much. The lost replicas may have held elections that the survivor
// never heard of, and another survivor may be recovered too; entries of two leaders must not share a term.
inline constexpr uint32_t kTermsSkipped = 1U << 16;

// Whether the group may have been recovered between two terms, and so have lost entries that followed the earlier one.
inline bool MayHaveBeenRecovered(int64_t earlier_term, int64_t later_term) {
  return later_term - earlier_term >= kTermsSkipped;
}

}  // namespace chronik::raft
