// SPDX-License-Identifier: Apache-2.0
// Operations that the store submits for itself, and waits for. Those that are submitted together share their syncs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <utility>
#include <vector>

#include "plugins/log_wal/lane.h"

namespace chronik_log_wal {

class OwnOperations {
 public:
  void Submit(Lane& lane, Lane::Operation operation) {
    {
      const std::scoped_lock lock(mutex_);
      operation.done = {&OnDone, this, outcomes_.size()};
      outcomes_.push_back(CHR_PENDING);
    }
    if (operation.group && !operation.seals) operation.group->in_flight.fetch_add(1);
    lane.EnqueueOwn(std::move(operation));
  }

  // Returns the outcomes in the order of submission.
  std::vector<chr_status> Await() {
    std::unique_lock lock(mutex_);
    arrived_.wait(lock, [this] { return completed_ == outcomes_.size(); });
    return outcomes_;
  }

 private:
  static void OnDone(void* context, uint64_t tag, chr_status status, chr_str /*message*/) noexcept {
    auto& self = *static_cast<OwnOperations*>(context);
    const std::scoped_lock lock(self.mutex_);
    self.outcomes_[tag] = status;
    ++self.completed_;
    self.arrived_.notify_one();
  }

  Mutex mutex_;
  Condition arrived_;
  std::vector<chr_status> outcomes_;
  size_t completed_ = 0;
};

}  // namespace chronik_log_wal
