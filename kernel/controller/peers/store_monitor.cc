// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/peers/store_monitor.h"

#include <algorithm>
#include <chrono>
#include <format>
#include <memory>
#include <optional>
#include <ranges>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/health/conditions.h"

namespace chronik::controller {

StoreMonitor::StoreMonitor(Context& context, MetadataClient& metadata, const partition::PartitionManagers& managers)
    : context_(context), metadata_(metadata), managers_(managers) {
  for (const stores::StoreSet::Member& member : context.stores.members()) {
    for (const auto& shard : context.shards) lanes_.push_back({member, shard->id});
  }
}

void StoreMonitor::Tick(const std::function<void()>& on_change) {
  for (Lane& lane : lanes_) {
    Executor& executor = context_.shards.at(lane.shard).executor;
    auto observe = [this, &lane, &executor, on_change](const log::LaneProgress& progress) {
      const std::optional<model::Finding> before = lane.watch.finding();
      lane.watch.Observe(progress, context_.executor.Now());
      lane.fastest_write = std::min(lane.fastest_write, progress.fastest_write.value_or(Duration::max()));
      Judge(lane.member);
      if (lane.watch.finding() != before) on_change();
      if (lane.watch.wants_probe() && context_.serving() && model::IsReadable(lane.member.state))
        executor.Post([this, &lane] { Probe(lane); });
    };
    CallOn<log::LaneProgress>(executor, context_.executor, observe,
                              [&lane](auto answer) { answer(lane.member.store->log().TakeProgressOf(lane.shard)); });
  }
}

std::optional<Duration> StoreMonitor::TakeWriteTime(const stores::StoreSet::Member& member) {
  Duration fastest = Duration::max();
  for (Lane& lane : lanes_) {
    if (&lane.member == &member) fastest = std::min(fastest, std::exchange(lane.fastest_write, Duration::max()));
  }
  return fastest != Duration::max() ? std::optional(fastest) : std::nullopt;
}

void StoreMonitor::Judge(const stores::StoreSet::Member& member) {
  stores::Verdict verdict{model::StoreState::kOnline};
  for (const Lane& lane : lanes_) {
    const std::optional<model::Finding> finding = &lane.member == &member ? lane.watch.finding() : std::nullopt;
    if (!finding || verdict.state == model::StoreState::kHung) continue;
    if (lane.watch.hung() || finding->kind == "full_disk")
      verdict = {lane.watch.hung() ? model::StoreState::kHung : model::StoreState::kFull, finding->message};
  }
  context_.stores.SetCondition(member.store->index(), verdict.state, verdict.detail);
}

// Only the default store's findings stand for the whole node.
std::vector<model::Finding> StoreMonitor::findings() const {
  using enum model::StoreState;
  std::vector<model::Finding> all;
  for (const Lane& lane : lanes_) {
    std::optional<model::Finding> finding = lane.watch.finding();
    const bool is_default = lane.member.store->index() == stores::kDefaultStore;
    if (!finding || std::ranges::count(all, finding->kind, &model::Finding::kind) != 0) continue;
    if (!is_default) finding->message = std::format("store '{}': {}", lane.member.name, finding->message);
    if (is_default || lane.member.state == kOnline) all.push_back(*finding);
  }
  for (const stores::StoreSet::Member& member : context_.stores.members() | std::views::drop(1)) {
    const bool starts = member.state == kStarting && context_.executor.Now() - member.since < stores::kStartPatience;
    const bool removed = member.state == kMissing && context_.stores.catalog().at(member.name).logs.empty();
    if (member.state == kOnline || starts || removed || !context_.serving()) continue;
    const std::string text = std::format("store '{}' is {}: {}", member.name, NameOf(member.state), member.detail);
    all.push_back(health::Found("store_offline", text));
  }
  return all;
}

// False if the lane has no replica that could write. Nothing depends on it then, or the replicas report their faults.
bool StoreMonitor::Probe(const Lane& lane) {
  if (lane.shard == ShardId(0)) {
    const bool is_default = lane.member.store->index() == stores::kDefaultStore;
    if (is_default ? metadata_.group() != nullptr && metadata_.group()->ProbeLane() : lane.member.record->Probe())
      return true;
  }
  return managers_[lane.shard.value]->ProbeLane(*lane.member.store);
}

void StoreMonitor::Test(Duration timeout, Callback<bool> done) {
  auto judge = [done = std::move(done)](const std::vector<bool>& lanes) mutable {
    done(std::ranges::count(lanes, false) == 0);
  };
  GatherAll<bool>(lanes_.size(), std::move(judge), [&](size_t i, Callback<bool> slot) {
    const Lane& lane = lanes_[i];
    // The replicas of an offline store have had time to report their faults.
    const bool known =
        lane.member.state != model::StoreState::kOnline &&
        (lane.member.replicas.empty() || context_.executor.Now() - lane.member.since > health::LaneWatch::kHungAfter);
    if (known && lane.member.store->index() != stores::kDefaultStore) return slot(true);
    if (!model::IsReadable(lane.member.state)) return slot(false);
    CallOn(context_.shards.at(lane.shard).executor, context_.executor, std::move(slot),
           [this, &lane, deadline = context_.executor.Now() + timeout](auto answer) {
             AwaitWrite(lane, lane.member.store->log().ProgressOf(lane.shard), deadline, std::move(answer));
           });
  });
}

void StoreMonitor::AwaitWrite(const Lane& lane, const log::LaneProgress& before, Instant deadline,
                              Callback<bool> done) {
  constexpr std::chrono::milliseconds kPollInterval{10};
  Executor& executor = context_.shards.at(lane.shard).executor;
  const log::LaneProgress progress = lane.member.store->log().ProgressOf(lane.shard);
  if (progress.refusals > before.refusals || executor.Now() >= deadline) return done(false);
  if (progress.newest_done > before.submitted || (progress.oldest_write == 0 && !Probe(lane))) return done(true);
  executor.Schedule(kPollInterval,
                    [this, alive = std::weak_ptr(alive_), &lane, before, deadline, done = std::move(done)]() mutable {
                      if (!alive.expired()) AwaitWrite(lane, before, deadline, std::move(done));
                    });
}

}  // namespace chronik::controller
