// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/peers/pulse_exchange.h"

#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

#include "kernel/base/gather.h"
#include "kernel/cluster/rpc.h"
#include "kernel/partition/replica_options.h"

namespace chronik::controller {

// Two missed pulses are less than an election timeout, which leaves a live leader time to answer its woken followers.
PulseExchange::PulseExchange(Context& context)
    : context_(context),
      ticks_per_pulse_(
          std::max(1U, partition::IdleHeartbeatTicks(context.settings) / context.settings.heartbeat_ticks)),
      liveness_(2 * ticks_per_pulse_),
      timer_(context.executor) {
  cluster::Subscribe<cluster::PulseNotice>(context.calls, cluster::Topic::kPulse,
                                           [this](NodeId from, const cluster::PulseNotice& pulse) {
                                             if (context_.serving() && liveness_.OnPulse(from, pulse.epoch))
                                               Publish(from, true);
                                           });
}

void PulseExchange::Start() {
  if (!context_.settings.clustered()) return;
  first_epoch_ = context_.environment.random_seed(kMetaGroup);
  Tick();
}

void PulseExchange::Tick() {
  timer_.Start(context_.settings.tick * context_.settings.heartbeat_ticks, [this] { Tick(); });
  for (const NodeId node : liveness_.Tick()) Publish(node, false);
  if (ticks_++ % ticks_per_pulse_ == 0 && !std::exchange(asking_, true)) AskShards();
}

void PulseExchange::AskShards() {
  auto done = [this](const std::vector<uint64_t>& lapses) {
    asking_ = false;
    if (context_.serving()) Send(std::accumulate(lapses.begin(), lapses.end(), first_epoch_));
  };
  GatherAll<uint64_t>(context_.shards.size(), done, [this](size_t i, Callback<uint64_t> slot) {
    const partition::ShardState& shard = context_.shards.at(ShardId(i));
    CallOn(shard.executor, context_.executor, std::move(slot),
           [&shard](auto answer) { answer(shard.live_nodes.lapses()); });
  });
}

void PulseExchange::Send(uint64_t epoch) {
  const Bytes notice = cluster::Encode(cluster::PulseNotice{epoch});
  for (const NodeId peer : context_.state().connected) context_.calls.Notify(peer, cluster::Topic::kPulse, notice);
}

void PulseExchange::Publish(NodeId node, bool live) {
  const raft::Wake wake{node, live ? 0 : liveness_.patience() * context_.settings.heartbeat_ticks};
  for (const auto& shard : context_.shards) {
    shard->executor.Post([&state = *shard, wake, live] {
      state.live_nodes.Set(wake.node, live);
      for (const auto& [group, partition] : state.partitions) partition->replica().Wake(wake);
    });
  }
}

}  // namespace chronik::controller
