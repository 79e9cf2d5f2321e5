// SPDX-License-Identifier: Apache-2.0
// Decides how long a lane waits for more record batches before it commits. Pure.
//
// A producer with a window of requests sends the next one when it gets an answer. If the lane commits whatever is
// queued, the window splits into two halves that take turns, and each request waits for two syncs. So on a slow disk
// the lane waits briefly until the batches that it has just completed have been replaced. Producers that send at their
// own pace gain nothing from that, so the lane waits less and less often while they do not return in time.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace chronik_log_wal {

class Gatherer {
 public:
  // With faster commits, a client's round trip takes as long as the sync that it would save.
  static constexpr uint64_t kSlowCommitNs = 1'000'000;
  static constexpr uint64_t kWaitNsMax = 50'000'000;
  static constexpr uint32_t kPauseRoundsMax = 63;

  // A round with `committed` batches took from `begun_ns` to `now_ns`, and `queued` more had come by then.
  void OnCommitted(uint64_t begun_ns, uint64_t now_ns, size_t committed, size_t queued);
  // How much longer to wait for HasAll; 0: commit now.
  uint64_t WaitNs(uint64_t now_ns, size_t queued) const;
  bool HasAll(size_t queued) const { return queued >= left_behind_ + awaited_; }
  // After each wait.
  void OnWaited(size_t queued);

 private:
  // The shortest of these is the part of a commit that does not depend on its size.
  std::array<uint64_t, 4> recent_commit_ns_{};
  size_t left_behind_ = 0;
  size_t awaited_ = 0;
  uint64_t deadline_ns_ = 0;
  uint32_t pause_rounds_ = 0;  // after the next wait in vain
  uint32_t paused_rounds_left_ = 0;
};

}  // namespace chronik_log_wal
