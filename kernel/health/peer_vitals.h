// SPDX-License-Identifier: Apache-2.0
// The latest vitals of the other nodes, and what they say together.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/model/vitals.h"

namespace chronik::health {

class PeerVitals {
 public:
  // LowestWriteTime looks back over so many notices.
  static constexpr size_t kWriteTimesKept = 10;

  void Note(NodeId peer, model::Vitals vitals, Instant now);
  // The peer's clock still counts, because two nodes alone cannot tell which of theirs is wrong.
  void OnDisconnected(NodeId peer);
  template <class Predicate>
  void ForgetIf(Predicate is_gone) {
    std::erase_if(peers_, [&](const auto& peer) { return is_gone(peer.first); });
  }

  bool empty() const { return peers_.empty(); }
  // The median of all clocks, `own` included, at `now`. Of two in the middle, the earlier one.
  WallTime MedianClock(WallTime own, Instant now) const;
  // Whether more than half of the other clocks are further than `tolerance` from `own`.
  bool MostClocksDiffer(WallTime own, Instant now, Duration tolerance) const;
  uint64_t NewestMetadataVersion() const;
  std::vector<Duration> WriteTimes(const std::string& storage_class) const;
  // The time that the peer's slowest disk needs for a write that waits for no other.
  Duration LowestWriteTime(NodeId peer) const;

 private:
  struct Peer {
    WallTime ClockAt(Instant now) const;

    model::Vitals vitals;
    Instant received;
    std::deque<Duration> write_times;
  };

  std::map<NodeId, Peer> peers_;
};

}  // namespace chronik::health
