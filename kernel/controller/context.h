// SPDX-License-Identifier: Apache-2.0
// The state that the controller services share. They run on shard 0.
#pragma once

#include <set>
#include <vector>

#include "kernel/archive/sink/archive_monitor.h"
#include "kernel/base/async.h"
#include "kernel/cluster/calls.h"
#include "kernel/cluster/links.h"
#include "kernel/controller/cluster_events.h"
#include "kernel/controller/cluster_state.h"
#include "kernel/controller/environment.h"
#include "kernel/controller/topic_rules.h"
#include "kernel/model/condition.h"
#include "kernel/model/settings.h"
#include "kernel/partition/shard_map.h"
#include "kernel/planner/local_replicas.h"
#include "kernel/stores/store_set.h"

namespace chronik::controller {

enum class Phase : uint8_t { kStarting, kServing, kStopping };

inline Error ShuttingDown() { return {ErrorCode::kShuttingDown, "the broker is starting or stopping"}; }

struct Context {
  NodeId self() const { return settings.node_id; }
  bool serving() const { return phase == Phase::kServing; }
  bool stopping() const { return phase == Phase::kStopping; }
  const ClusterState& state() const { return states.front(); }
  bool archives() const { return environment.sink != nullptr; }

  // Applies `change(ClusterState&)` to shard 0's copy at once, and to each other copy on its shard.
  template <class Change>
  void Publish(Change change) {
    CHRONIK_CHECK_THREAD(executor);
    for (uint32_t i = 1; i < states.size(); ++i)
      shards.at(ShardId(i)).executor.Post([&copy = states[i], change] { change(copy); });
    change(states.front());
  }

  std::set<NodeId> AliveNodes() const {
    std::set<NodeId> alive = state().connected;
    alive.insert(self());
    return alive;
  }

  const model::Settings& settings;
  Environment& environment;
  Executor& executor;  // of shard 0
  const partition::ShardMap shards;
  cluster::Links& links;  // without a transport, and so without peers, unless settings.clustered()
  cluster::Calls& calls;
  sink::ArchiveMonitor& archive_monitor;
  const planner::TopicDefaults topic_defaults;
  std::vector<ClusterState> states;  // by shard
  stores::StoreSet stores;
  Phase phase = Phase::kStarting;
  std::vector<ClusterEvents*> listeners = {};  // added before the start
  std::vector<health::Condition> feature_conditions = {};
  TopicRules topic_rules = {};
};

}  // namespace chronik::controller
