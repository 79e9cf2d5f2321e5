// SPDX-License-Identifier: Apache-2.0
// Chooses which partition of a shard is compacted next, one at a time: the one of which most is not compacted yet.
#pragma once

#include <cstdint>
#include <memory>

#include "kernel/base/clock.h"
#include "kernel/partition/cleaner_memory.h"
#include "kernel/partition/shard_state.h"

namespace chronik::partition {

// Shard thread only.
class LogCleaner {
 public:
  struct Options {
    Duration backoff{};  // between two looks that found nothing
    std::shared_ptr<CleanerMemory> memory;
    UniqueFunction<uint64_t(GroupId)> random;
  };

  // The shard outlives it.
  LogCleaner(ShardState& shard, Options options) : shard_(shard), options_(std::move(options)) {}

  void Start() { LookLater(options_.backoff); }
  void SetBackoff(Duration backoff);
  // Before the shard's partitions close.
  void Stop();

 private:
  void LookLater(Duration delay);
  void Look(bool configs_are_current);
  void ConfirmConfigs();

  ShardState& shard_;
  Options options_;
  bool stopped_ = false;
  Executor::TimerId timer_ = 0;
};

}  // namespace chronik::partition
