// SPDX-License-Identifier: Apache-2.0
// The options that all replicas of a node share, the metadata's included.
#pragma once

#include <cstddef>
#include <cstdint>

#include "kernel/model/settings.h"
#include "kernel/partition/shard_state.h"
#include "kernel/replica/replica.h"

namespace chronik::partition {

// Three heartbeats per election timeout (decision 7). 0 if the usual interval is longer than that.
uint32_t IdleHeartbeatTicks(const model::Settings& settings);

// `peers` is null on a node without a cluster. The caller sets the member's id and the initial voters.
replica::Options ReplicaOptions(const model::Settings& settings, ShardState& shard, GroupId group,
                                replica::Peers* peers, size_t entry_bytes_max, uint64_t random_seed);

}  // namespace chronik::partition
