// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/log_cleaner.h"

#include <utility>

namespace chronik::partition {

void LogCleaner::Stop() {
  stopped_ = true;
  if (timer_ != 0) shard_.executor.Cancel(std::exchange(timer_, 0));
}

void LogCleaner::SetBackoff(Duration backoff) {
  options_.backoff = backoff;
  if (timer_ == 0) return;
  shard_.executor.Cancel(timer_);
  options_.memory->Release(shard_.id);
  LookLater(backoff);
}

void LogCleaner::LookLater(Duration delay) {
  if (stopped_) return;
  timer_ = shard_.executor.Schedule(delay, [this] {
    timer_ = 0;
    Look(!shard_.confirm_configs);
  });
}

// A topic may have stopped being compacted without this node having heard of it.
void LogCleaner::ConfirmConfigs() {
  shard_.confirm_configs([this](const Status& confirmed) {
    if (stopped_) return;
    if (confirmed.ok()) return Look(true);
    options_.memory->Release(shard_.id);
    LookLater(options_.backoff);
  });
}

void LogCleaner::Look(bool configs_are_current) {
  Partition* filthiest = nullptr;
  double most = 0;
  for (const auto& [group, partition] : shard_.partitions) {
    const double urgency = partition->compaction().Urgency();
    // Not by the order of a hash table: a simulated run is the same every time.
    if (urgency == 0 || urgency < most) continue;
    if (urgency == most && filthiest != nullptr && filthiest->context().ref.group < group) continue;
    most = urgency;
    filthiest = partition.get();
  }
  if (filthiest == nullptr) {
    options_.memory->Release(shard_.id);
    return LookLater(options_.backoff);
  }
  if (!configs_are_current) return ConfirmConfigs();
  constexpr std::chrono::milliseconds kMemoryWait{100};
  const std::optional<uint64_t> map_bytes = options_.memory->Borrow(shard_.id, filthiest->compaction().MapBytes());
  if (!map_bytes) return LookLater(kMemoryWait);
  const GroupId group = filthiest->context().ref.group;
  const records::KeyHash seed{options_.random(group), options_.random(group)};
  filthiest->compaction().Run({seed, *map_bytes, options_.backoff}, [this] {
    options_.memory->Release(shard_.id);
    LookLater(Duration(0));
  });
}

}  // namespace chronik::partition
