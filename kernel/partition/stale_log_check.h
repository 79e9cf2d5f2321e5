// SPDX-License-Identifier: Apache-2.0
// Decides whether a replica that was removed from its group and added again has found its former log on disk.
//
// The node deletes that log unless it is down at both changes. Raft could continue it, but the group has not kept its
// tombstones for a non-member, so the log's deleted keys would come back. An interrupted copy looks the same at first.
#pragma once

#include <algorithm>
#include <cstdint>

#include "kernel/raft/raft.h"

namespace chronik::partition {

enum class LogVerdict : uint8_t { kUndecided, kOwn, kStale };

// The replica ignores `message` unless the log is its own. A log counts as stale only if a leader runs which has no
// acknowledgement of it, so that nothing depends on it. A heartbeat commits no more than its receiver has acknowledged.
inline LogVerdict JudgeFoundLog(const raft::RaftGroup& replica, const raft::Message& message) {
  const auto names_it = [&](const raft::ConfigurationAt& row) {
    return std::ranges::count(raft::Members(row.configuration), message.to) != 0;
  };
  if (std::ranges::any_of(replica.configurations().rows(), names_it)) return LogVerdict::kOwn;
  const auto* const heartbeat = std::get_if<raft::HeartbeatRequest>(&message.body);
  if (heartbeat == nullptr || message.term < replica.soft_state().term) return LogVerdict::kUndecided;
  return heartbeat->commit > LogIndex{} ? LogVerdict::kOwn : LogVerdict::kStale;
}

}  // namespace chronik::partition
