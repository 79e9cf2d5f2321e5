// SPDX-License-Identifier: Apache-2.0
// Memory from which the disk takes what bypasses the page cache. A block is one huge page where the system gives one: a
// MiB is then one piece to pin and for the device, not 256 (decision 31). Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

namespace chronik_log_wal {

// It has as many blocks as were ever in use at the same time, and outlives them.
class StagingPool {
 public:
  static constexpr size_t kBlockBytes = 2 << 20;  // aligned to as many

  struct GiveBack {
    StagingPool* pool;
    void operator()(uint8_t* block) const;
  };
  using Block = std::unique_ptr<uint8_t, GiveBack>;

  ~StagingPool();
  Block Take();  // null: there is no memory

 private:
  std::mutex mutex_;
  std::vector<uint8_t*> free_;
};

}  // namespace chronik_log_wal
