// SPDX-License-Identifier: Apache-2.0
// What one connection, and all of them, may cost.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace chronik::server {

struct Limits {
  size_t connections_max = 10000;
  uint32_t request_bytes_max = 100u << 20;
  size_t request_weight_max = 256u << 20;  // Dispatcher::WeightOf
  size_t total_weight_max = 384u << 20;    // WeightPool
  // A connection reads no further request while it has this many, or these bytes of them and of unsent responses.
  size_t requests_in_flight_max = 64;
  // The same while memory is plentiful. Producers that do not wait for answers get this many requests into one sync.
  size_t pipelined_requests_max = 2048;
  size_t connection_bytes_max = 8u << 20;
  // All connections of the process together. Beyond it they read no further, except for one connection at a time, and
  // for small requests (kReadAheadBytes) of connections that have nothing in flight.
  uint64_t total_bytes_max = 1ull << 30;
  // The part of that which responses with a ResponseSource keep while their sockets are full; beyond it they are
  // evicted. A single response that is larger counts like any other.
  uint64_t evictable_bytes_max = 256u << 20;
  uint64_t send_backlog_bytes_max = 256u << 20;    // in the sockets of all connections, outside the heap (SendBacklog)
  std::chrono::milliseconds idle_timeout{600000};  // nothing received, nothing in flight
  // Half a request, and less than kProgressBytes more of it. While memory is short, also for a whole request at its
  // pace so far, and for an answer of which nothing is read.
  std::chrono::milliseconds partial_timeout{30000};
  // For the last answers, once the client sends no more or is refused: it may be gone, and they may not come.
  std::chrono::milliseconds last_answers_timeout{5000};
  // For TLS and SASL together, and the largest request before SASL has succeeded.
  std::chrono::milliseconds authentication_timeout{10000};
  uint32_t authentication_bytes_max = 16u << 10;
  uint64_t lobby_bytes_max = 256u << 20;  // of all connections that are in TLS or SASL
};

// What a connection reads when it expects nothing; not counted above.
inline constexpr size_t kReadAheadBytes = 16u << 10;
inline constexpr size_t kProgressBytes = 4u << 10;
// A request's memory grows with what has arrived: a length field alone costs this much.
inline constexpr size_t kFirstReadBytes = 64u << 10;
// What a request in flight takes besides its own bytes, about. Charged for those beyond requests_in_flight_max.
inline constexpr size_t kRequestStateBytes = 2u << 10;
// So many times what has arrived: what arrived is copied each time.
inline constexpr size_t kGrowth = 8;

}  // namespace chronik::server
