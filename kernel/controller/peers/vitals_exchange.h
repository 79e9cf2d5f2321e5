// SPDX-License-Identifier: Apache-2.0
// Exchanges model::Vitals with the peers, and compares this node's disks, clock and metadata with theirs. Drives
// health::PeerVitals and a health::DiskWatch for each store.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "kernel/controller/context.h"
#include "kernel/controller/peers/store_monitor.h"
#include "kernel/health/disk_watch.h"
#include "kernel/health/lasting.h"
#include "kernel/health/peer_vitals.h"
#include "kernel/replica/peer_windows.h"

namespace chronik::controller {

class VitalsExchange {
 public:
  VitalsExchange(Context& context, StoreMonitor& monitor, replica::PeerWindows& windows);

  // Every second.
  void Tick();
  void OnPeer(NodeId peer, bool up);

  std::vector<model::Finding> findings() const;
  // Whether the store that holds this node's replica of the group is slow.
  bool IsOnSlowDisk(GroupId group) const;

 private:
  struct Disk {
    health::DiskWatch watch;
    std::optional<Duration> write_time;
  };

  void OnVitals(NodeId from, model::Vitals vitals);
  void JudgeDisks(Instant now);
  void JudgeMetadata(Instant now);
  void AgreeOnClock();
  model::Vitals Own() const;
  void Send(NodeId to, const model::Vitals& vitals);

  Context& context_;
  StoreMonitor& monitor_;
  replica::PeerWindows& windows_;
  health::PeerVitals peers_;
  std::vector<Disk> disks_;  // by store
  // A node that was paused reads old vitals first.
  health::Lasting clock_differs_{std::chrono::seconds(3)};
  health::Lasting metadata_stands_still_{std::chrono::seconds(10)};
  uint64_t metadata_version_ = 0;  // at the last tick
};

}  // namespace chronik::controller
