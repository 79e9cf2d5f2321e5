// SPDX-License-Identifier: Apache-2.0
// Decides how many bytes of catch-up may be on their way to one node. A pure state machine.
//
// Live records share the link and the follower's disk with catch-up, so they wait behind whatever it has queued there.
// The window is therefore steered by delay, as in FAST TCP: it settles where acknowledgements take kQueueTarget longer
// than they do without a queue. That keeps the bottleneck busy at any rate and distance. A disk takes what waits for
// it in one sync, or in a few, which looks like a queue. So the target is never less than several of its syncs.
//
// The round trip without a queue changes with routes and load. To measure it anew, the window shrinks for one round
// trip in every period. Periods follow the wall clock, so that all nodes that feed one follower empty the queue
// together.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "kernel/base/clock.h"

namespace chronik::replica {

class WindowController {
 public:
  static constexpr Duration kQueueTarget = std::chrono::milliseconds(30);
  static constexpr uint64_t kBytesMin = 64 << 10;

  struct Ack {
    Instant sent;
    Instant received;
    WallTime wall_time;
    uint64_t bytes = 0;
    uint64_t inflight_bytes = 0;  // including these
  };

  explicit WindowController(uint64_t bytes_max);

  uint64_t bytes() const { return static_cast<uint64_t>(bytes_); }
  uint64_t message_bytes() const;
  // A message without an answer stops counting after this time, so that one stuck replica does not hold up the others.
  Duration patience() const;

  // What the node's disk needs for one write.
  void SetWriteTime(Duration time);
  void OnAck(const Ack& ack);

 private:
  void Resize(double bytes);

  double bytes_max_;
  double bytes_ = 0;
  Duration target_ = kQueueTarget;
  Duration latest_{0};
  // Round trips without a queue. The lower one counts, because a single one may have met a slow sync.
  Duration base_{0};
  std::optional<Duration> previous_base_;
  std::optional<int64_t> period_;
  std::optional<Instant> draining_since_;
};

}  // namespace chronik::replica
