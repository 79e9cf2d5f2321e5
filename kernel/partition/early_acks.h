// SPDX-License-Identifier: Apache-2.0
// Decides whether a batch with acks=0 or acks=1 may be answered before it is committed. Pure.
//
// A Raft leader loses its office after a pause of a second or two, and its uncommitted batches with it. So these wait
// for their commit, which costs little while the followers are near. With distant ones the leader's own disk is
// enough, as in Kafka, for as long as a recent commit proves that no other can have been elected.
#pragma once

#include <algorithm>
#include <chrono>

#include "kernel/base/clock.h"

namespace chronik::partition {

class EarlyAcks {
 public:
  // Followers are distant once every commit has come kDistantFrom after the leader's own sync for kDistantAfter. A busy
  // machine delays most commits, but not all.
  static constexpr std::chrono::milliseconds kDistantFrom{10};
  static constexpr std::chrono::seconds kDistantAfter{3};

  // `lease`: for at least so long after hearing from its leader, a follower votes for no other.
  explicit EarlyAcks(Duration lease) : lease_(lease) {}

  void OnCommitted(Instant appended, Duration after_own_sync) {
    late_since_ = after_own_sync >= kDistantFrom ? std::min(late_since_, appended) : Instant::max();
    last_committed_ = appended;
  }
  void OnLeadershipLost() { late_since_ = Instant::max(); }

  bool Allowed(Instant now) const {
    return late_since_ <= last_committed_ - kDistantAfter && now < last_committed_ + lease_;
  }

 private:
  Duration lease_;
  // These are the times at which batches were appended.
  Instant late_since_ = Instant::max();
  Instant last_committed_;
};

}  // namespace chronik::partition
