// SPDX-License-Identifier: Apache-2.0
// Reports on the log stores of a node, for operators and DescribeLogDirs.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "kernel/model/reports.h"

namespace chronik::model {

enum class StoreState : uint8_t {
  kStarting,
  kUnused,  // the node does not serve yet
  kOnline,
  kFull,  // this state and the next end by themselves
  kHung,
  kFailed,   // until the node restarts
  kMissing,  // it has replicas, but is not configured any more
  kEmpty,    // this state and the next two end when an operator replaces the store
  kOld,
  kForeign,
};

inline const char* NameOf(StoreState state) {
  constexpr std::array kNames = {"starting", "unused",  "online", "full", "hung",
                                 "failed",   "missing", "empty",  "old",  "foreign"};
  return kNames.at(static_cast<size_t>(state));
}

inline bool IsReadable(StoreState state) { return state == StoreState::kOnline || state == StoreState::kFull; }

struct StoredReplica {
  std::string topic;
  PartitionId partition;
  uint64_t bytes = 0;
  bool incoming = false;  // it is moving here from another store
  int64_t lag = 0;        // the offsets that an incoming copy lacks
};

struct StoreReport {
  std::string name;
  std::string storage_class = {};
  std::string plugin = {};
  std::string directory = {};
  StoreState state = StoreState::kOnline;
  std::string detail = {};  // why it is not online
  bool draining = false;
  DiskSpace space = {};
  size_t assigned = 0;                       // replicas, open or not, without those of internal topics
  size_t blocked = 0;                        // of them: those that should leave and cannot
  std::vector<StoredReplica> replicas = {};  // a closed one has no size
  size_t waiting = 0;                        // new replicas of its class that have no room yet
  size_t set_aside = 0;                      // logs that no replica uses, and that may have the only copy of records
};
using StoreReports = std::vector<StoreReport>;

// AlterReplicaLogDirs
struct DirectoryChoice {
  std::shared_ptr<const std::string> topic;  // shared, as a request may have many partitions for one long string
  PartitionId partition;
  std::shared_ptr<const std::string> directory;
};

}  // namespace chronik::model
