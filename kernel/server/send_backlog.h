// SPDX-License-Identifier: Apache-2.0
// Limits the unsent bytes that Linux keeps for a socket. Without a limit, it keeps up to 4 MiB for each client that
// does not read. A few thousand such clients use up the machine's memory for TCP, which then drops the packets of all
// others.
#pragma once

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>

namespace chronik::server {

class SendBacklog {
 public:
  // Gives the socket an equal share of `total_bytes`. Bytes that are in flight do not count, so a distant client is as
  // fast as without a limit.
  void Share(int socket, uint64_t total_bytes, size_t connections) {
    // Rounding spares a system call when only a few connections come and go.
    const uint64_t share = std::bit_floor(std::clamp(total_bytes / std::max<size_t>(connections, 1), kMin, kMax));
    if (share == bytes_) return;
    bytes_ = share;
    // 0 restores the system's default.
    const int limit = share == kMax ? 0 : static_cast<int>(share);
    static_cast<void>(::setsockopt(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &limit, sizeof limit));
  }

 private:
  static constexpr uint64_t kMin = 64 << 10;  // Kafka's whole send buffer has 100 KiB
  static constexpr uint64_t kMax = 4 << 20;

  uint64_t bytes_ = kMax;
};

}  // namespace chronik::server
