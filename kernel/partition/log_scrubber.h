// SPDX-License-Identifier: Apache-2.0
// Reads all logs of a shard slowly, so that damage is found and repaired (replica/repair.cc) while other replicas still
// have the entries, and before a consumer needs them. The log store checks what it reads. Shard thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "kernel/base/shared_budget.h"
#include "kernel/base/timer.h"
#include "kernel/host/metrics.h"
#include "kernel/partition/shard_state.h"

namespace chronik::partition {

class LogScrubber {
 public:
  struct Options {
    SharedBudget& bytes_per_second;  // of the node, for the shards that are in a pass; 0: no scrubbing
    Duration interval{};             // from the beginning of one pass to that of the next, at least
    std::function<uint64_t(GroupId)> random;
  };

  // The shard and the registry outlive it.
  LogScrubber(ShardState& shard, host::MetricsRegistry& registry, Options options);

  void Start();
  // Before the shard's partitions close.
  void Stop();

 private:
  void BeginPass();
  void ReadNext();
  void OnRead(const Result<std::vector<log::Entry>>& entries);
  void NextPartition();

  ShardState& shard_;
  const Options options_;
  host::Metric& bytes_;
  host::Metric& passes_;
  Instant pass_began_{};
  std::vector<GroupId> pending_;  // of this pass; the last is being read
  LogIndex next_;
  LogIndex last_;  // of that log when its turn came, so that a busy one ends too; 0: not begun
  uint32_t failures_ = 0;
  bool stopped_ = false;
  Timer timer_;
};

}  // namespace chronik::partition
