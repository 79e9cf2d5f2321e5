// SPDX-License-Identifier: Apache-2.0
// The catch-up that this node has in flight: one window for each peer, shared by all groups on all shards. A message
// holds its place in the window from before it is read until it is acknowledged, which also bounds its memory.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/replica/window_controller.h"

namespace chronik::replica {

// Any thread.
class PeerWindows {
 public:
  // Names one message. End each with Acknowledged or Release.
  struct Ticket {
    NodeId to;
    uint64_t number = 0;  // lower ones are granted first
  };
  struct Request {
    NodeId to;
    bool urgent = false;
    uint64_t bytes_max = 0;
    Executor* executor = nullptr;
    UniqueFunction<void(uint64_t bytes)> granted;  // posted to `executor`, so it may still run after Release
  };

  // The peers that are being fed share `bytes_max` equally. Each may exceed its share by one message.
  explicit PeerWindows(uint64_t bytes_max) : bytes_max_(bytes_max) {}

  Ticket Ask(Request request);
  // Corrects what a granted ticket counts for.
  void Charge(Ticket ticket, uint64_t bytes);
  void Acknowledged(Ticket ticket, Instant sent, const Clock& clock);
  void Release(Ticket ticket);
  Duration Patience(NodeId to) const;
  void SetWriteTime(NodeId to, Duration time);

 private:
  struct Peer {
    explicit Peer(uint64_t bytes_max) : window(bytes_max) {}

    WindowController window;
    uint64_t inflight_bytes = 0;
    std::map<uint64_t, uint64_t> charges;  // by ticket
    std::map<uint64_t, Request> waiting;   // likewise
  };

  void SetCharge(Peer& peer, uint64_t number, uint64_t bytes);
  void Remove(Peer& peer, uint64_t number);
  void Grant(Peer& peer);

  const uint64_t bytes_max_;
  mutable std::mutex mutex_;
  std::map<NodeId, Peer> peers_;
  uint64_t busy_peers_ = 0;  // with bytes in flight
  uint64_t tickets_ = 0;
};

}  // namespace chronik::replica
