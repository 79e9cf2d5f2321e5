// SPDX-License-Identifier: Apache-2.0
// The services that a process provides to its broker. Everything that it points to outlives the broker.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "kernel/archive/sink/sink.h"
#include "kernel/base/clock.h"
#include "kernel/host/metrics.h"
#include "kernel/log/log_store.h"
#include "kernel/model/life.h"
#include "kernel/model/node_status.h"
#include "kernel/stores/store.h"

namespace chronik::controller {

struct Environment {
  Executor& ArchiveWorker(ShardId shard) const {
    return archive_workers.empty() ? *control : *archive_workers[shard.value % archive_workers.size()];
  }

  std::vector<Executor*> shards;   // one thread each
  Executor* control = nullptr;     // a thread that may block
  Executor* reports = nullptr;     // plans for reports; null: shard 0 does
  log::LogStore* store = nullptr;  // attached and started
  std::string store_plugin;
  std::vector<stores::StoreOptions> other_stores;
  sink::Sink* sink = nullptr;                    // started; null: nothing is archived
  std::vector<Executor*> archive_workers;        // threads that compress chunks; none: `control` does
  UniqueFunction<TopicId()> random_id;           // called on shard 0
  std::function<uint64_t(GroupId)> random_seed;  // called on any shard
  UniqueFunction<void(const Error&)> on_fatal;   // the node must stop; called on shard 0
  UniqueFunction<void()> on_retired;             // the node was decommissioned; called on shard 0; may be empty
  host::MetricsRegistry* metrics = nullptr;      // null: none are exported
  std::string software;                          // name and version, for other nodes' messages
  std::function<std::vector<model::Finding>()> findings;  // about the process; called on shard 0; may be empty
  model::Life life;                                       // as last stored
  UniqueFunction<Status(const model::Life&)> remember;    // stores it durably, on `control`; empty for a volatile store
};

}  // namespace chronik::controller
