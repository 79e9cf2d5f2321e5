// SPDX-License-Identifier: Apache-2.0
// Decides how many threads and connections the load deserves. No I/O, no clock.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "plugins/transport_tcp/wire.h"

namespace chronik_transport_tcp {

// The CPU time of a frame, as a number of bytes: its system calls and wake-ups cost as much as 8 KiB.
constexpr uint64_t WorkOf(size_t body_bytes) { return body_bytes + (8 << 10); }

struct Scaling {
  static constexpr size_t kSendersPerThread = 2;
  // About 3 % of a core. All peers share it, so that many quiet lanes together cannot fill the loop.
  static constexpr uint64_t kQuietWorkPerSecond = 32 << 20;
  static constexpr size_t kQuietSharesMin = 8;

  size_t io_threads = 0;  // the option; 0 follows the load
  size_t senders = 0;     // threads of the host that have sent a frame: its shards
  size_t peers = 0;

  // 0 or at least 2: a single thread beside the loop would carry all that the loop did.
  size_t threads_max() const {
    const size_t threads = io_threads > 0 ? io_threads : senders / kSendersPerThread;
    return threads > 1 ? threads : 0;
  }

  // The stripes of a lane with this load, which then run on I/O threads. 0: the lane stays on the loop.
  size_t StripesFor(uint64_t work_per_second) const {
    if (threads_max() == 0) return 0;
    // Enough for one lane to and from every peer to occupy all threads.
    const size_t directions = 2 * std::max<size_t>(peers, 1);
    const size_t useful = std::min((threads_max() + directions - 1) / directions, kStripesMax);
    if (io_threads > 0) return useful;
    return std::min<uint64_t>(useful, work_per_second / (kQuietWorkPerSecond / std::max(peers, kQuietSharesMin)));
  }
};

// Turns a growing total of work into a rate, over periods that a short burst does not fill.
class LoadMeter {
 public:
  static constexpr uint64_t kPeriodNs = 500'000'000;

  explicit LoadMeter(uint64_t now_ns) : begin_ns_(now_ns) {}

  // The work per second in the last whole period.
  uint64_t Update(uint64_t total_work, uint64_t now_ns) {
    if (now_ns >= begin_ns_ + kPeriodNs) {
      rate_ = (total_work - begin_work_) * 1000 / ((now_ns - begin_ns_) / 1'000'000);
      begin_ns_ = now_ns;
      begin_work_ = total_work;
    }
    return rate_;
  }

 private:
  uint64_t begin_ns_;
  uint64_t begin_work_ = 0;
  uint64_t rate_ = 0;
};

}  // namespace chronik_transport_tcp
