// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/store_monitor.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>

#include "kernel/base/gather.h"

namespace chronik::controller {

void StoreMonitor::Tick(const std::function<void()>& on_change) {
  for (const auto& shard : context_.shards) {
    const ShardId lane = shard->id;
    auto observe = [this, lane, on_change](const log::LaneProgress& progress) {
      health::LaneWatch& watch = lanes_[lane.value];
      const std::optional<model::Finding> before = watch.finding();
      watch.Observe(progress, context_.executor.Now());
      if (watch.finding() != before) on_change();
      if (watch.wants_probe() && context_.serving())
        context_.shards.at(lane).executor.Post([this, lane] { Probe(lane); });
    };
    CallOn<log::LaneProgress>(shard->executor, context_.executor, observe,
                              [this, lane](auto answer) { answer(context_.environment.store->ProgressOf(lane)); });
  }
}

std::vector<model::Finding> StoreMonitor::findings() const {
  std::vector<model::Finding> all;
  for (const health::LaneWatch& lane : lanes_) {
    const std::optional<model::Finding> finding = lane.finding();
    if (finding && std::ranges::count(all, finding->kind, &model::Finding::kind) == 0) all.push_back(*finding);
  }
  return all;
}

// False if the lane has no replica that could write. Nothing depends on it then, or the replicas report their faults.
bool StoreMonitor::Probe(ShardId lane) {
  if (lane == ShardId(0) && metadata_.group() != nullptr && metadata_.group()->ProbeLane()) return true;
  return std::ranges::any_of(context_.shards.at(lane).partitions,
                             [](const auto& each) { return each.second->replica().ProbeLane(); });
}

void StoreMonitor::Test(Duration timeout, Callback<bool> done) {
  const auto gather =
      std::make_shared<Gather<bool>>(lanes_.size(), [done = std::move(done)](const std::vector<bool>& lanes) mutable {
        done(std::ranges::count(lanes, false) == 0);
      });
  for (const auto& shard : context_.shards) {
    CallOn(shard->executor, context_.executor, gather->Slot(shard->id.value),
           [this, lane = shard->id, deadline = context_.executor.Now() + timeout](auto answer) {
             AwaitWrite(lane, context_.environment.store->ProgressOf(lane), deadline, std::move(answer));
           });
  }
}

void StoreMonitor::AwaitWrite(ShardId lane, const log::LaneProgress& before, Instant deadline, Callback<bool> done) {
  constexpr std::chrono::milliseconds kPollInterval{10};
  Executor& executor = context_.shards.at(lane).executor;
  const log::LaneProgress progress = context_.environment.store->ProgressOf(lane);
  if (progress.refusals > before.refusals || executor.Now() >= deadline) return done(false);
  if (progress.newest_done > before.submitted || (progress.oldest_write == 0 && !Probe(lane))) return done(true);
  executor.Schedule(kPollInterval,
                    [this, alive = std::weak_ptr(alive_), lane, before, deadline, done = std::move(done)]() mutable {
                      if (!alive.expired()) AwaitWrite(lane, before, deadline, std::move(done));
                    });
}

}  // namespace chronik::controller
