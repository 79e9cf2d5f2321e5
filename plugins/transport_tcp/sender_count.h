// SPDX-License-Identifier: Apache-2.0
// Counts the threads that send frames. Each shard of the host sends from its own, so the count tells how many cores the
// host may use and does use. [any]
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <thread>

namespace chronik_transport_tcp {

class SenderCount {
 public:
  static constexpr size_t kMax = 64;

  // Only a thread's first call writes, so the shards share no changing cache line.
  void NoteThisThread() {
    const std::thread::id self = std::this_thread::get_id();
    for (std::atomic<std::thread::id>& slot : slots_) {
      std::thread::id seen = slot.load(std::memory_order_relaxed);
      if (seen == self || (seen == std::thread::id() && slot.compare_exchange_strong(seen, self))) return;
    }
  }

  size_t count() const {
    const auto taken = [](const auto& slot) { return slot.load(std::memory_order_relaxed) != std::thread::id(); };
    return static_cast<size_t>(std::ranges::count_if(slots_, taken));
  }

 private:
  std::array<std::atomic<std::thread::id>, kMax> slots_{};
};

}  // namespace chronik_transport_tcp
