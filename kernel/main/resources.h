// SPDX-License-Identifier: Apache-2.0
// Divides the node's memory budget and file descriptors among their users, and chooses the number of shards. A pure
// function of the settings and the machine; memory_shares.h has the table.
#pragma once

#include <cstdint>

#include "kernel/config/settings.h"
#include "kernel/main/machine.h"

namespace chronik::main {

// Sizes are for the whole node.
struct Resources {
  uint32_t shards = 1;
  uint64_t budget_bytes = 0;
  uint64_t cache_bytes = 0;
  uint64_t request_bytes = 0;    // requests and responses
  uint64_t evictable_bytes = 0;  // the part of them for Fetch responses that wait for their client
  uint64_t request_weight = 0;   // of one decoded request with its answer
  uint64_t serving_bytes = 0;    // all decoded requests with their answers, but for a single heavy one
  uint32_t fetch_bytes = 0;      // of one Fetch response
  uint64_t read_bytes = 0;       // reads from the log store in progress
  uint64_t archive_bytes = 0;    // blocks read from the snapshot sink, and read ahead
  uint64_t peer_bytes = 0;       // half for messages not yet handled, half for catch-up not yet acknowledged
  uint64_t link_bytes = 0;       // records that links have fetched, until they are committed
  uint64_t lobby_bytes = 0;      // connections in TLS or SASL
  uint64_t producer_bytes = 0;   // the state of idempotent producers
  uint64_t fetch_session_bytes = 0;
  uint64_t share_bytes = 0;
  uint64_t feature_bytes = 0;  // for features without a row: a quarter for each of their tables
  uint64_t state_bytes = 0;    // replicas, and the members and offsets of groups
  uint64_t cleaner_bytes = 0;
  uint64_t log_store_bytes = 0;
  uint64_t free_heap_bytes = 0;  // that the arenas of malloc may keep
  uint64_t partitions = 0;       // replicas on one node
  uint64_t groups = 0;           // consumer groups, and likewise transactional ids
  uint64_t connections = 0;      // of clients
};

// The most threads that run the cold reads and rewrites of one log store.
size_t BlockingThreads(size_t shards);

Resources PlanResources(const config::BrokerSettings& settings, const Machine& machine, size_t stores = 1);

}  // namespace chronik::main
