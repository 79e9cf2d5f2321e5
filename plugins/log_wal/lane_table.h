// SPDX-License-Identifier: Apache-2.0
// The store's lanes, each with a thread and a journal. The host has a lane for each shard, and several of those share
// one of the store's: every journal syncs by itself, so their number has to follow the disk, not the cores.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "plugins/log_wal/lane.h"

namespace chronik_log_wal {

inline constexpr const char* kFewerJournalsAdvice =
    "; if `journals` or broker.shards has changed, undo that until the disk has room";

struct Failure;

inline constexpr uint32_t kLanesMax = 256;

// Thread-safe.
class LaneTable {
 public:
  LaneTable(Store& store, uint32_t journals) : store_(store), journals_(journals) {}

  uint32_t IdFor(uint32_t host_lane) const { return host_lane % journals_; }
  // Only before a group is opened.
  void SetJournals(uint32_t journals) { journals_ = journals; }
  // Starts the lane at its first use. Null if that fails.
  Lane* Get(uint32_t id, Failure* why = nullptr);
  std::vector<Lane*> Started() const;

 private:
  Store& store_;
  uint32_t journals_;
  Mutex start_mutex_;
  std::vector<std::unique_ptr<Lane>> owned_;
  std::array<std::atomic<Lane*>, kLanesMax> by_id_ = {};
};

}  // namespace chronik_log_wal
