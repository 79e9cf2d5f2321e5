// SPDX-License-Identifier: Apache-2.0
#include "reclaimer.h"

#include <algorithm>

#include <chronik/sdk/thread.h>

namespace chronik_log_rocksdb {

Reclaimer::Reclaimer(const sdk::Host& host, Database& database)
    : host_(host), database_(database), thread_(sdk::StartThread([this] { Run(); })) {}

Reclaimer::~Reclaimer() {
  {
    const std::scoped_lock lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  database_.StopReclaiming();
  thread_.join();
}

bool Reclaimer::Sleep(std::chrono::seconds time) {
  std::unique_lock lock(mutex_);
  return !wake_.wait_for(lock, time, [this] { return stopping_; });
}

// A pass rewrites all keys, so it waits for an eighth of the store unless space is short.
bool Reclaimer::IsDue() const {
  constexpr uint64_t kBytesMin = 4 << 20;
  const uint64_t garbage = garbage_bytes_;
  if (garbage == 0 || database_.poisoned()) return false;
  return garbage >= std::max(kBytesMin, database_.UsedBytes() / 8) || database_.RoomForRecords() < garbage + kBytesMin;
}

void Reclaimer::Run() {
  constexpr std::chrono::seconds kInterval{1};
  constexpr std::chrono::seconds kBackoffMax{600};
  for (auto pause = kInterval; Sleep(pause);) {
    if (!IsDue()) continue;
    const uint64_t garbage = garbage_bytes_.exchange(0);
    try {
      database_.Reclaim();
      pause = kInterval;
    } catch (const std::exception& error) {
      garbage_bytes_ += garbage;
      pause = std::min(2 * pause, kBackoffMax);
      if (Sleep({})) host_.Warn(std::string("the space of deleted records cannot be freed now: ") + error.what());
    }
  }
}

}  // namespace chronik_log_rocksdb
