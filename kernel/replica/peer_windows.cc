// SPDX-License-Identifier: Apache-2.0
#include "kernel/replica/peer_windows.h"

#include <algorithm>
#include <utility>

namespace chronik::replica {

PeerWindows::Ticket PeerWindows::Ask(Request request) {
  constexpr uint64_t kBehindUrgent = uint64_t{1} << 63;
  const std::scoped_lock lock(mutex_);
  const Ticket ticket{request.to, ++tickets_ + (request.urgent ? 0 : kBehindUrgent)};
  Peer& peer = peers_.try_emplace(ticket.to, bytes_max_).first->second;
  peer.waiting.emplace(ticket.number, std::move(request));
  Grant(peer);
  return ticket;
}

void PeerWindows::Charge(Ticket ticket, uint64_t bytes) {
  const std::scoped_lock lock(mutex_);
  Peer& peer = peers_.at(ticket.to);
  SetCharge(peer, ticket.number, bytes);
  Grant(peer);
}

void PeerWindows::Acknowledged(Ticket ticket, Instant sent, const Clock& clock) {
  const std::scoped_lock lock(mutex_);
  Peer& peer = peers_.at(ticket.to);
  peer.window.OnAck({sent, clock.Now(), clock.WallNow(), peer.charges.at(ticket.number), peer.inflight_bytes});
  Remove(peer, ticket.number);
}

void PeerWindows::Release(Ticket ticket) {
  const std::scoped_lock lock(mutex_);
  Peer& peer = peers_.at(ticket.to);
  if (peer.waiting.erase(ticket.number) == 0) Remove(peer, ticket.number);
}

Duration PeerWindows::Patience(NodeId to) const {
  const std::scoped_lock lock(mutex_);
  return peers_.at(to).window.patience();
}

void PeerWindows::SetWriteTime(NodeId to, Duration time) {
  const std::scoped_lock lock(mutex_);
  peers_.try_emplace(to, bytes_max_).first->second.window.SetWriteTime(time);
}

void PeerWindows::SetCharge(Peer& peer, uint64_t number, uint64_t bytes) {
  if (peer.inflight_bytes > 0) --busy_peers_;
  peer.inflight_bytes += bytes - std::exchange(peer.charges[number], bytes);
  if (peer.inflight_bytes > 0) ++busy_peers_;
}

void PeerWindows::Remove(Peer& peer, uint64_t number) {
  SetCharge(peer, number, 0);
  peer.charges.erase(number);
  Grant(peer);
}

void PeerWindows::Grant(Peer& peer) {
  const auto has_room = [&] {
    return peer.inflight_bytes == 0 || peer.inflight_bytes < std::min(peer.window.bytes(), bytes_max_ / busy_peers_);
  };
  while (!peer.waiting.empty() && has_room()) {
    auto next = peer.waiting.extract(peer.waiting.begin());
    Request& request = next.mapped();
    const uint64_t bytes = std::min(request.bytes_max, peer.window.message_bytes());
    SetCharge(peer, next.key(), bytes);
    request.executor->Post([granted = std::move(request.granted), bytes]() mutable { granted(bytes); });
  }
}

}  // namespace chronik::replica
