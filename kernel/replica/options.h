// SPDX-License-Identifier: Apache-2.0
// What a replica is given by its owner.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <vector>

#include "kernel/raft/raft.h"
#include "kernel/replica/live_nodes.h"
#include "kernel/replica/peers.h"
#include "kernel/replica/recovery_throttle.h"
#include "kernel/replica/tick_schedule.h"

namespace chronik::replica {

struct Options {
  GroupId group;
  ShardId shard;
  raft::Options raft;
  std::vector<ReplicaId> voters;               // of the group's creation; none: this replica joins a group that exists
  Peers* peers = nullptr;                      // outlives the replica; null: fails unless the group is alone
  TickSchedule* ticks = nullptr;               // outlives the replica; null: its owner calls Tick
  LiveNodes* live_nodes = nullptr;             // outlives the replica; null: it is never quiet
  RecoveryThrottle* recovery = nullptr;        // outlives the replica; needed with `peers`
  size_t entry_bytes_max = SIZE_MAX;           // what the store and the peers take; a larger one is not proposed
  uint64_t checkpoint_every_bytes = 64 << 20;  // of applied entries: bounds what a restart has to read again
  std::chrono::milliseconds no_space_retry{1000};
  uint32_t snapshot_chunk_bytes = 1 << 20;
  Duration leader_lease{};                    // half of the shortest election timeout
  uint32_t snapshot_retry_ticks = 10;         // an answer to a question for a chunk is overdue after so many
  uint64_t snapshot_max_bytes = 64ull << 20;  // a larger one is not pulled
  uint32_t replay_bytes = 1 << 20;            // of one read of entries to apply after a restart
  // Whether a follower that is behind may store `bytes`, with about `rest_bytes` to come. Empty: always.
  std::function<bool(uint64_t bytes, uint64_t rest_bytes)> admit_catch_up = {};
  // Asks the owner for a call of Replica::SetFloor, after a start that may have lost entries. Needed if syncs were ever
  // deferred. Without it, a write that the store has dropped counts as torn.
  std::function<void(const raft::Doubt&)> request_floor = {};
};

}  // namespace chronik::replica
