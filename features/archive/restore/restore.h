// SPDX-License-Identifier: Apache-2.0
// Writes the logs of a new cluster of one node from the archive of another cluster, whose objects it only reads.
//
// Topics keep their ids, configs and offsets, and get one replica. Tiered topics stay in the sink; all others are
// copied to the disk. Each partition ends with its last chunk, and transaction_cut.h decides which transactions stand.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "features/archive/restore/catalog.h"
#include "kernel/base/clock.h"
#include "kernel/log/log_store.h"
#include "kernel/metadata/image.h"

namespace chronik::restore {

inline constexpr std::string_view kOffsetsTopic = "__consumer_offsets";
// It is not restored, because its producer epochs may be older than those in the partitions. The restore has ended all
// transactions, and their producers get new ids.
inline constexpr std::string_view kTransactionsTopic = "__transaction_state";

struct RestoredPartition {
  std::string topic;
  PartitionId partition;
  Offset start;
  Offset end;
  int64_t max_timestamp = -1;
  uint64_t aborted_transactions = 0;  // that were open at the end
  uint64_t undone_transactions = 0;   // that were committed behind the cut
  uint64_t lowered_offsets = 0;       // of groups, in __consumer_offsets
  std::string damage;                 // why older records were left out; empty if none were
};

struct RestoreTarget {
  log::LogStore& store;  // started, and empty
  Executor& lane;        // runs its lane 0
  NodeId node;
  std::string cluster_id;  // a new one
  WallTime now;
  bool skip_damaged = false;  // a partition starts behind its last damaged chunk; otherwise the restore fails
  std::function<void(const RestoredPartition&)> on_restored;
  std::function<Status(uint64_t bytes)> on_progress;  // for each block that was read; an error ends the restore
  std::function<void()> yield = {};  // for a simulated thread: called while the store works, instead of blocking
  std::chrono::milliseconds upload_lag = std::chrono::minutes(31);  // the longest that the old cluster had while sound
  std::function<void(WallTime)> on_cut = {};  // the transactions that were decided from then on are aborted
};

// Blocks. The metadata's log is written last, so no broker starts on the remains of a restore that has failed.
Status Restore(Catalog& catalog, const metadata::MetadataImage& source, const RestoreTarget& target);

}  // namespace chronik::restore
