// SPDX-License-Identifier: Apache-2.0
// The gaps in terms that a forced recovery (recover.cc) or a loss in a crash leaves in a log, and the checks for them.
#pragma once

#include <cstdint>

#include "kernel/base/ids.h"

namespace chronik::raft {

// A forced recovery raises the term by at least this much. The lost replicas may have held elections that the survivor
// never heard of, and another survivor may be recovered too; entries of two leaders must not share a term.
inline constexpr uint32_t kTermsSkipped = 1U << 16;

// Whether the group may have been recovered between two terms, and so have lost entries that followed the earlier one.
inline bool MayHaveBeenRecovered(int64_t earlier_term, int64_t later_term) {
  return later_term - earlier_term >= kTermsSkipped;
}

// Replicas that may have lost committed entries in a crash go on in this term. `term` is the highest that they or the
// best log had. The vote carries the gap to the next leader, which may not have crashed itself.
inline constexpr uint32_t kTermsSkippedAtLoss = 1U << 11;
inline Term TermAfterLoss(Term term) { return term + kTermsSkippedAtLoss; }

// Whether a log may have become shorter between two terms, for any reason. Half the gap is enough, because elections
// may have raised the earlier term.
inline bool MayHaveLostEntries(Term earlier, Term later) { return later >= earlier + (kTermsSkippedAtLoss / 2); }

}  // namespace chronik::raft
