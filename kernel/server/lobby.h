// SPDX-License-Identifier: Apache-2.0
// Bounds the memory of one shard's connections that have not finished TLS and SASL. The others wait, and their bytes
// stay in their sockets.
#pragma once

#include <cstdint>
#include <map>

#include "kernel/base/clock.h"
#include "kernel/base/function.h"

namespace chronik::server {

class Lobby {
 public:
  using Ticket = uint64_t;  // never 0

  explicit Lobby(uint64_t bytes_max) : bytes_max_(bytes_max) {}

  // Runs `admitted` once there is room, perhaps inside the call. One connection is always admitted.
  Ticket Enter(uint64_t bytes, Task admitted) {
    const Ticket ticket = ++last_ticket_;
    waiting_.emplace(ticket, Waiter{bytes, std::move(admitted)});
    Admit();
    return ticket;
  }

  // Whether admitted or not. An unknown ticket changes nothing.
  void Leave(Ticket ticket) {
    waiting_.erase(ticket);
    if (const auto left = inside_.extract(ticket)) bytes_ -= left.mapped();
    Admit();
  }

  bool IsInside(Ticket ticket) const { return inside_.contains(ticket); }
  bool crowded() const { return !waiting_.empty(); }

 private:
  struct Waiter {
    uint64_t bytes = 0;
    Task admitted;
  };

  // The newest first: behind a crowd that stalls, it would run out of time.
  void Admit() {
    while (crowded() && (inside_.empty() || bytes_ + waiting_.rbegin()->second.bytes <= bytes_max_)) {
      const auto next = waiting_.extract(waiting_.rbegin()->first);
      bytes_ += inside_[next.key()] = next.mapped().bytes;
      next.mapped().admitted();
    }
  }

  uint64_t bytes_max_;
  uint64_t bytes_ = 0;
  Ticket last_ticket_ = 0;
  std::map<Ticket, Waiter> waiting_;
  std::map<Ticket, uint64_t> inside_;
};

}  // namespace chronik::server
