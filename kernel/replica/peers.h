// SPDX-License-Identifier: Apache-2.0
// What a replica says to the other replicas of its group, and the way out for it. Cluster, group and incarnation ids
// belong to the frame that carries a message; who receives it has checked them.
#pragma once

#include <variant>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/ids.h"
#include "kernel/log/entry.h"
#include "kernel/raft/message.h"
#include "kernel/raft/snapshot_pull.h"

namespace chronik::replica {

// An AppendRequest travels with its entries and their bodies. `entries` and `configurations` of the request itself are
// empty on the way and are filled in by the receiver.
struct RaftMessage {
  raft::Message message;
  std::vector<log::Entry> entries = {};
};

struct SnapshotChunk {
  raft::SnapshotChunk chunk;
  Bytes bytes;
};

// Of a replica whose disk damaged these. The answer is a run of them from `first` on, or from where the other's log
// begins; none comes if that is not to be had. If it begins later, an InstallSnapshot of term 0 comes, too, for a
// replica that cannot start without them.
struct FetchEntries {
  LogIndex first;
  LogIndex last;
};

struct FetchedEntries {
  std::vector<log::Entry> entries;  // at least one, consecutive
};

// An AppendRequest whose entries the follower reads from the archive. It answers as if they had come with the request,
// or with ArchiveUnreadable.
struct ArchivedAppend {
  Term term;
  raft::EntryId previous;
  LogIndex commit;
  Bytes location;  // see ArchivedEntries
};

struct ArchiveUnreadable {};

// From a follower to its leader: its disk takes no records behind `last`, or takes them again.
struct DiskStatus {
  bool full = false;
  raft::EntryId last;
  Offset next_offset;
};

// Between the replicas of a compacted partition, whose state machines handle it. See partition/tombstone_horizon.h.
struct CompactionStatus {
  LogIndex compacted;  // no record before this entry is superseded by another one before it
  LogIndex wanted;     // of the receiver, which responds with its own status; 0 in that response
  uint32_t configuration_crc = 0;
  LogIndex settled = {};  // see partition/gap_planner.h
};

// Likewise for state machines: a leader that misses a chunk asks whether the other replicas find it in their sinks.
struct ChunkQuery {
  enum class Kind : uint8_t { kRequest, kFound, kNotFound };
  Kind kind = Kind::kRequest;
  uint64_t nonce = 0;
};

struct PeerMessage {
  ReplicaId from;
  ReplicaId to;
  std::variant<RaftMessage, raft::FetchSnapshot, SnapshotChunk, FetchEntries, FetchedEntries, ArchivedAppend,
               ArchiveUnreadable, DiskStatus, CompactionStatus, ChunkQuery>
      body;
};

// Shard thread only, as the replica. Send never calls back into the replica from inside the call. Messages may be
// lost, repeated and overtake each other.
class Peers {
 public:
  virtual ~Peers() = default;
  virtual void Send(GroupId group, PeerMessage message) = 0;
};

}  // namespace chronik::replica
