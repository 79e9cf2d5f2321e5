// SPDX-License-Identifier: Apache-2.0
#include "kernel/health/peer_vitals.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace chronik::health {

WallTime PeerVitals::Peer::ClockAt(Instant now) const {
  return vitals.clock + std::chrono::duration_cast<WallTime::duration>(now - received);
}

void PeerVitals::Note(NodeId peer, model::Vitals vitals, Instant now) {
  Peer& known = peers_[peer];
  Duration slowest{};
  for (const auto& [storage_class, time] : vitals.write_times) slowest = std::max(slowest, time);
  if (!vitals.write_times.empty()) known.write_times.push_back(slowest);
  if (known.write_times.size() > kWriteTimesKept) known.write_times.pop_front();
  known.vitals = std::move(vitals);
  known.received = now;
}

void PeerVitals::OnDisconnected(NodeId peer) {
  const auto known = peers_.find(peer);
  if (known == peers_.end()) return;
  known->second.vitals = {known->second.vitals.clock};
  known->second.write_times.clear();
}

WallTime PeerVitals::MedianClock(WallTime own, Instant now) const {
  std::vector<WallTime> clocks{own};
  for (const auto& [id, peer] : peers_) clocks.push_back(peer.ClockAt(now));
  std::ranges::sort(clocks);
  return clocks[(clocks.size() - 1) / 2];
}

bool PeerVitals::MostClocksDiffer(WallTime own, Instant now, Duration tolerance) const {
  const auto limit = std::chrono::duration_cast<WallTime::duration>(tolerance);
  const auto differing =
      std::ranges::count_if(peers_, [&](const auto& peer) { return abs(peer.second.ClockAt(now) - own) > limit; });
  return std::cmp_greater(2 * differing, peers_.size());
}

uint64_t PeerVitals::NewestMetadataVersion() const {
  uint64_t newest = 0;
  for (const auto& [id, peer] : peers_) newest = std::max(newest, peer.vitals.metadata_version);
  return newest;
}

std::vector<Duration> PeerVitals::WriteTimes(const std::string& storage_class) const {
  std::vector<Duration> times;
  for (const auto& [id, peer] : peers_) {
    const auto found = peer.vitals.write_times.find(storage_class);
    if (found != peer.vitals.write_times.end()) times.push_back(found->second);
  }
  return times;
}

Duration PeerVitals::LowestWriteTime(NodeId peer) const {
  const auto known = peers_.find(peer);
  if (known == peers_.end() || known->second.write_times.empty()) return {};
  return std::ranges::min(known->second.write_times);
}

}  // namespace chronik::health
