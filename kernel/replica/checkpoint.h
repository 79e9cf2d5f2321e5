// SPDX-License-Identifier: Apache-2.0
// The envelope of a replica's checkpoint in the log store: where in the log the state machine's state stands, and the
// configurations that its group had up to there. The same bytes are the snapshot that followers pull.
#pragma once

#include <optional>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"
#include "kernel/log/log_store.h"
#include "kernel/raft/configuration.h"
#include "kernel/raft/types.h"

namespace chronik::replica {

inline constexpr uint32_t kCheckpointVersion = 3;  // only with a local state; otherwise version 2 is written

struct Checkpoint {
  raft::EntryId applied;  // the last entry that is in `state`
  Offset next_offset;     // base offset of the entry after it
  // Pulled from a peer: the state may be ahead of this replica's log, whose missing entries follow from the leader.
  bool pulled = false;
  // What held at the beginning of the log, then each that a committed entry up to `applied` brought.
  std::vector<raft::ConfigurationAt> configurations;
  Bytes state;       // StateMachine::EncodeCheckpoint
  Bytes local = {};  // StateMachine::EncodeLocalState; a snapshot has none
};

// checkpoint := magic:u32le version:u32le index:u64le term:u64le next_offset:i64le pulled:u32le configurations:u32le
//               state_size:u32le crc32c:u32le (index:u64le size:u32le configuration)* state local
// crc32c covers all but itself. Configurations are those of EncodeConfiguration.
Bytes EncodeCheckpoint(const Checkpoint& checkpoint);
Result<Checkpoint> DecodeCheckpoint(const Bytes& bytes);
// Of an opened group. nullopt: there is none, and the log does without, as it begins at entry 1. kCorrupt: it is
// damaged; or missing, though the log's beginning was cut off.
Result<std::optional<Checkpoint>> CheckpointOf(const log::OpenedGroup& opened);

}  // namespace chronik::replica
