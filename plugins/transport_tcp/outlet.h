// SPDX-License-Identifier: Apache-2.0
// The frames that wait to be sent in one lane: numbered, bounded in bytes, and taken in batches by whichever of the
// lane's stripes is free. [any]
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <span>
#include <vector>

#include "plugins/transport_tcp/send_queue.h"

namespace chronik_transport_tcp {

class Outlet {
 public:
  // Work that is worth waking another writer for, and after which the turn passes to the next one.
  static constexpr uint64_t kShareWork = 256 << 10;

  explicit Outlet(uint64_t bytes_max) : bytes_max_(bytes_max) {}

  // Returns the number by which the writer takes frames. `wake` asks it to, on a pushing thread and without a lock.
  size_t AddWriter(std::function<void()> wake);
  // CHR_E_BUSY: full; Written will tell when there is room. CHR_E_CLOSED after Close.
  chr_status Push(OutFrame frame);
  // Moves one batch to `out`, which must be empty. A writer that gets frames comes again; otherwise it is idle.
  void Take(size_t writer, std::vector<OutFrame>& out);
  // Releases the bytes of taken frames. Returns whether a refused sender is to be told that there is room.
  bool Written(std::span<const OutFrame> frames);
  void Close();
  uint64_t work() const;

 private:
  struct Writer {
    std::function<void()> wake;
    bool awake = false;
  };

  Writer* ChooseWriterToWake();

  const uint64_t bytes_max_;
  mutable std::mutex mutex_;
  std::deque<Writer> writers_;  // a deque, so that `wake` keeps its address
  std::deque<OutFrame> frames_;
  uint64_t next_number_ = 1;
  uint64_t unwritten_bytes_ = 0;
  uint64_t pushed_work_ = 0;
  uint64_t taken_work_ = 0;
  size_t turn_ = 0;  // the writer that is woken first, modulo their number
  uint64_t turn_ends_at_work_ = kShareWork;
  bool refused_ = false;  // a sender waits for room
  bool closed_ = false;
};

}  // namespace chronik_transport_tcp
