// SPDX-License-Identifier: Apache-2.0
// The data path of one shard: its partitions and the resources that they share. Only that shard's thread touches it,
// except for `ends` and `agreed_clock`.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>

#include "kernel/base/timer.h"
#include "kernel/log/tail_cache.h"
#include "kernel/model/settings.h"
#include "kernel/model/stray_batch.h"
#include "kernel/partition/agreed_clock.h"
#include "kernel/partition/partition.h"
#include "kernel/partition/read_quota.h"
#include "kernel/partition/refused_batches.h"
#include "kernel/replica/live_nodes.h"
#include "kernel/replica/recovery_throttle.h"
#include "kernel/replica/tick_schedule.h"

namespace chronik::partition {

class ProduceOperation;
class WritePause;

struct ShardState {
  ShardState(ShardId shard_id, Executor& shard_executor, const model::Settings& settings,
             replica::RecoveryLimits& limits, records::ProducerPool& node_producers)
      : id(shard_id),
        executor(shard_executor),
        tick(settings.tick),
        ticks([this] { TickLater(); }),
        recovery(shard_executor, limits),
        cache(settings.tail_cache_bytes_per_shard),
        reads(settings.read_bytes_per_shard),
        producers(node_producers) {}

  Partition* Find(GroupId group) const {
    const auto found = partitions.find(group);
    return found == partitions.end() ? nullptr : found->second.get();
  }

  void SetFloor(GroupId group, const raft::Floor& floor) {
    floors[group] = floor;
    if (Partition* const partition = Find(group)) partition->replica().SetFloor(floor);
  }

  // The timer rests while no replica needs ticks.
  void TickLater() {
    if (tick_timer.pending()) return;
    tick_timer.Start(tick, [this] {
      if (ticks.Advance()) TickLater();
    });
  }

  const ShardId id;
  Executor& executor;
  const Duration tick;
  Timer tick_timer{executor};
  replica::TickSchedule ticks;
  replica::LiveNodes live_nodes;
  replica::RecoveryThrottle recovery;
  log::TailCache cache;
  ReadQuota reads;
  PublishedEnds ends;
  AgreedClock agreed_clock;
  // These two are empty on a node without a cluster. They call back on this shard, never inside the call.
  // Succeeds once the partitions here have all configs that were acknowledged before the call. Whatever deletes by a
  // config asks first.
  std::function<void(Callback<Status>)> confirm_configs;
  std::function<void(model::StrayBatch, Task done)> forward;
  // Leads to SetFloor, never inside the call. See replica::Options::request_floor.
  std::function<void(GroupId, const raft::Doubt&)> request_floor;
  uint64_t fetches_begun = 0;
  records::ProducerPool& producers;
  std::unordered_map<GroupId, std::unique_ptr<Partition>> partitions;
  // The replicas that start with raft::Options::awaits_floor, and their floors once those are known. A floor outlasts a
  // replica that closes below it, such as for a move to another store.
  std::map<GroupId, std::optional<raft::Floor>> floors;
  std::list<std::shared_ptr<ProduceOperation>> produces;  // begun on this shard and not answered yet
  Timer produce_timer{executor};
  RefusedBatches refused;
  std::map<GroupId, std::shared_ptr<WritePause>> pauses;
};

}  // namespace chronik::partition
