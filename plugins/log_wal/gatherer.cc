// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/gatherer.h"

#include <algorithm>

namespace chronik_log_wal {

void Gatherer::OnCommitted(uint64_t begun_ns, uint64_t now_ns, size_t committed, size_t queued) {
  if (committed == 0) return;
  std::ranges::rotate(recent_commit_ns_, recent_commit_ns_.begin() + 1);
  recent_commit_ns_.back() = now_ns - begun_ns;
  const uint64_t commit_ns = std::ranges::min(recent_commit_ns_);
  left_behind_ = queued;
  awaited_ = committed;
  deadline_ns_ = 0;
  if (paused_rounds_left_ > 0) {
    --paused_rounds_left_;
  } else if (commit_ns >= kSlowCommitNs) {
    // Beyond this share of a commit, the queued batches would lose more than the awaited ones gain.
    deadline_ns_ = now_ns + std::min({commit_ns / (committed + queued) * committed, commit_ns / 2, kWaitNsMax});
  }
}

uint64_t Gatherer::WaitNs(uint64_t now_ns, size_t queued) const {
  return HasAll(queued) ? 0 : deadline_ns_ - std::min(deadline_ns_, now_ns);
}

void Gatherer::OnWaited(size_t queued) {
  const size_t returned = queued - std::min(queued, left_behind_);
  deadline_ns_ = 0;
  if (4 * returned >= 3 * awaited_) {
    pause_rounds_ /= 2;
  } else {
    paused_rounds_left_ = pause_rounds_;
    pause_rounds_ = std::min((2 * pause_rounds_) + 1, kPauseRoundsMax);
  }
}

}  // namespace chronik_log_wal
