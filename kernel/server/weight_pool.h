// SPDX-License-Identifier: Apache-2.0
// Bounds the memory of the requests that are being served: their decoded forms and their unfinished answers.
//
// It is apart from the memory for frames, so that producers with large frames cannot keep consumers of many partitions
// waiting, nor the reverse.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

namespace chronik::server {

// Thread-safe. Holds one and a half times the heaviest weight. A request above that weight counts as having it, so
// only one of those is served at a time.
class WeightPool {
 public:
  // Before any other call.
  void SetHeaviest(uint64_t weight) { heaviest_ = weight; }

  // A request leaves room for lighter ones. One that may wait for data leaves room for all that do not.
  bool TryTake(uint64_t weight, bool may_wait) {
    weight = std::min(weight, heaviest_);
    const uint64_t limit = heaviest_ + heaviest_ / 2 - (may_wait ? heaviest_ : weight) / 4;
    for (uint64_t used = used_.load(); used + weight <= limit;) {
      if (used_.compare_exchange_weak(used, used + weight)) return true;
    }
    return false;
  }
  void Release(uint64_t weight) { used_ -= std::min(weight, heaviest_); }

  // Whether some request that is allowed would have to wait.
  bool crowded() const { return used_.load() > heaviest_ / 4; }

 private:
  uint64_t heaviest_ = 0;
  std::atomic<uint64_t> used_{0};
};

}  // namespace chronik::server
