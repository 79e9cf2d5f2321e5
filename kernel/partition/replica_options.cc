// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/replica_options.h"

#include <algorithm>

namespace chronik::partition {
namespace {

constexpr uint32_t kQuietElectionTimeouts = 30;

}  // namespace

uint32_t IdleHeartbeatTicks(const model::Settings& settings) {
  return settings.election_ticks / 3 / settings.heartbeat_ticks * settings.heartbeat_ticks;
}

replica::Options ReplicaOptions(const model::Settings& settings, ShardState& shard, GroupId group,
                                replica::Peers* peers, size_t entry_bytes_max, uint64_t random_seed) {
  replica::Options options;
  options.group = group;
  options.shard = shard.id;
  options.peers = peers;
  options.entry_bytes_max = entry_bytes_max;
  options.ticks = &shard.ticks;
  options.recovery = &shard.recovery;
  options.snapshot_retry_ticks *= settings.heartbeat_ticks;
  options.leader_lease = settings.tick * settings.election_ticks / 2;
  options.raft.election_ticks = settings.election_ticks;
  options.raft.heartbeat_ticks = settings.heartbeat_ticks;
  options.raft.idle_heartbeat_ticks = IdleHeartbeatTicks(settings);
  if (group != kMetaGroup) {
    options.live_nodes = &shard.live_nodes;
    options.raft.quiet_ticks = kQuietElectionTimeouts * settings.election_ticks;
  }
  options.raft.max_inflight_messages = settings.max_inflight_messages;
  // The headers of small entries can add half as much again to a frame.
  options.raft.max_append_bytes =
      static_cast<uint32_t>(std::min<size_t>(settings.max_append_bytes, entry_bytes_max / 2));
  options.raft.awaits_floor = shard.floors.contains(group);
  options.request_floor = [&shard, group](const raft::Doubt& doubt) { shard.request_floor(group, doubt); };
  options.raft.random_seed = random_seed;
  return options;
}

}  // namespace chronik::partition
