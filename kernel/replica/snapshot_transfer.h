// SPDX-License-Identifier: Apache-2.0
// Both ends of a snapshot's way between replicas: serves this replica's state in chunks, and pulls another one's.
// Shard thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "kernel/raft/snapshot_pull.h"
#include "kernel/replica/checkpoint.h"
#include "kernel/replica/options.h"

namespace chronik::replica {

class SnapshotTransfer {
 public:
  // `options` outlives this.
  explicit SnapshotTransfer(const Options& options)
      : options_(options), pull_(options.snapshot_chunk_bytes, options.snapshot_retry_ticks) {}

  // Keeps the encoded checkpoint for as long as `to` asks for its chunks.
  void BeginServing(ReplicaId to, Bytes checkpoint) { served_[to].bytes = std::move(checkpoint); }
  // Sends the chunk, or says that the snapshot is gone.
  void Serve(ReplicaId from, const raft::FetchSnapshot& fetch, bool available);
  void StopServing() { served_.clear(); }

  void Pull(const raft::Message& offer);
  // Returns the snapshot with its last chunk.
  std::optional<Checkpoint> OnChunk(ReplicaId from, const SnapshotChunk& chunk);
  void StopPulling() { pull_.Abandon(); }
  bool pulling() const { return pull_.active(); }
  const raft::InstallSnapshot& offer() const { return pull_.offer(); }

  bool active() const { return pulling() || !served_.empty(); }
  void Tick(uint32_t count, bool may_pull);

 private:
  // A snapshot that a follower pulls.
  struct Served {
    Bytes bytes;
    uint32_t idle_ticks = 0;
  };

  void PullNext();

  const Options& options_;
  raft::SnapshotPull pull_;
  std::vector<uint8_t> pulled_;  // its bytes so far
  std::map<ReplicaId, Served> served_;
};

}  // namespace chronik::replica
