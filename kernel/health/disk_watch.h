// SPDX-License-Identifier: Apache-2.0
// Decides whether a store's disk is slow beside those of the other nodes.
//
// The evidence is the fastest write of each second, which a queue of the node's own making hardly changes. A verdict
// outlasts its evidence, and for longer with each relapse, so that leaderships do not move back and forth.
#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "kernel/base/clock.h"

namespace chronik::health {

class DiskWatch {
 public:
  // A write is slow from this time on, if it also takes kSlowFactor times as long as those of most peers.
  static constexpr std::chrono::milliseconds kSlowFrom{50};
  static constexpr int kSlowFactor = 5;
  static constexpr std::chrono::seconds kSlowAfter{5};
  static constexpr int kSlowWritesMin = 3;
  static constexpr std::chrono::seconds kHoldMin{30};
  static constexpr std::chrono::minutes kHoldMax{16};

  // A second has ended in which the fastest write took `own`. `peers`: the latest such times of the other nodes.
  void Observe(Duration own, std::vector<Duration> peers, Instant now);
  bool slow() const { return slow_; }
  // The times that made it slow.
  Duration own_time() const { return own_time_; }
  Duration peers_time() const { return peers_time_; }

 private:
  bool slow_ = false;
  int slow_writes_ = 0;  // in a row
  Instant first_slow_write_;
  Instant last_slow_write_;
  std::optional<Instant> recovered_at_;
  Duration hold_ = kHoldMin;
  Duration own_time_{};
  Duration peers_time_{};
};

}  // namespace chronik::health
