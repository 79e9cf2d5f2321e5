// SPDX-License-Identifier: Apache-2.0
// One replica's side of the archive: the Archiver while it leads, and reads of archived blocks. Shard thread only.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include <algorithm>
#include <functional>
#include <utility>
#include "kernel/archive/block.h"
#include "kernel/archive/tiering.h"
#include "kernel/base/timer.h"
#include "kernel/partition/partition_context.h"

namespace chronik::partition {

class Archiver;
class ShardArchive;

// How long the archived partitions of one Fetch may hold up its response, all together.
struct SinkWait {
  Instant until;
  bool delays_records = false;  // the response has some already, so it does not wait for a sink that is in trouble
};

// For a client, which retries at this error and keeps its position.
Error ArchiveReadError(const Error& cause);

class PartitionArchive {
 public:
  using Block = std::shared_ptr<const std::vector<log::Entry>>;

  // `shard` is null on a node without a sink. `compacting` tells whether a pass of log compaction is running.
  PartitionArchive(ShardArchive* shard, const PartitionContext& context, std::function<bool()> compacting)
      : shard_(shard),
        context_(context),
        replica_(context.replica),
        manifest_(context.state.manifest()),
        compacting_(std::move(compacting)) {}

  const archive::Manifest& manifest() const { return manifest_; }
  const std::set<uint64_t>& dropped() const { return dropped_; }  // see archive::PartitionSweep::Leader
  bool compacting() const { return compacting_(); }
  void OnRestored() { leaving_before_ = std::min(leaving_before_, manifest_.end.offset); }
  void OnApplied(const raft::EntryMeta& entry, const PartitionState::Changes& changes);

  // Starts archiving if the replica leads and the cluster archives, or has the Archiver look at what has changed.
  void Wake();
  void StopArchiving();
  // See Archiver::Flush. The error says what is in the way.
  Status Flush();
  uint64_t pending_bytes() const;
  // Whether this replica leads, and knows that the sink has its manifest.
  bool published() const;
  // See archive/horizon.h. The end of time in a cluster that keeps none.
  WallTime horizon() const;
  bool horizon_is_late() const;  // or this node has not heard of it yet
  // The horizon is late, or has not passed the time at which it last was.
  bool horizon_is_catching_up() const;
  ShardArchive* shard() const { return shard_; }
  // Also fails the reads in progress.
  void Close();

  bool enabled() const;
  // Some records exist only in the archive, even if the topic is not tiered any more.
  bool has_tier() const;
  archive::LocalLog local_log() const {
    return {replica_.first_index(), replica_.first_offset(), replica_.log_bytes(), has_tier()};
  }
  // This node has no sink, or has failed to read the tier for longer than all nodes need to notice an outage.
  bool tier_unreadable() const;
  bool tier_suspect() const { return tier_failure_ != nullptr; }
  // Reads the index of the chunk that has failed, or else of the newest one in the tier. There must be a tier and a
  // sink.
  void ProbeTier();
  // Records may leave the disk once they are archived.
  bool tiered() const;
  // Looks in this node's own sink for the chunks of the local entries before `first`. `done` gets the first entry that
  // was not found. It is dropped at Close, or if a search is in progress.
  void FindInSink(LogIndex first, Callback<LogIndex> done);
  void OnChunkQuery(ReplicaId from, const replica::ChunkQuery& query);
  // Answers from the tier, because another replica may have found corrupt entries that have left this disk.
  void OnFetchEntries(ReplicaId from, const replica::FetchEntries& fetch);
  // The log is about to lose the entries before `first`, where a chunk ends. A log store may hide them before it says
  // so.
  void OnLeavingDisk(LogIndex first);
  // The chunks with offsets from `from` on that the local log lacks, or is about to lose.
  std::span<const archive::Chunk> RemoteChunks(Offset from) const;
  // Compaction must not touch the entries behind this one, or it could drop a tombstone before that is archived.
  LogIndex last_compactable() const;
  bool holds_compaction() const;
  // Readers may still combine the chunks with the local log; see archive::Chunk::compactable.
  bool holds_tombstones() const;

  // The block is null if none of the chunk matches. Fails with kTimedOut after `patience`, while the load goes on into
  // the cache. `done` runs inside the call only for a cached block, or after Close.
  void ReadBlock(const archive::Chunk& chunk, const archive::BlockQuery& query, bool sequential, Duration patience,
                 Callback<Result<Block>> done);
  Duration PatienceFor(const SinkWait& wait) const;
  // The sink has been unanswered for long; a read that timed out is then more than slow.
  bool stalled() const;

  // Whether this replica has no log, and could go on from the archive. Coordinators read only their local logs, and a
  // link copies its topic again.
  bool CanStandInForLog() const;
  // See ArchivedStateLoader. `done` may run after Close.
  void LoadState(Callback<Result<PartitionState>> done) const;

  // See replica::StateMachine.
  std::optional<replica::ArchivedEntries> FindArchived(LogIndex index);
  void OnArchiveUnreadable(LogIndex index);
  void ReadArchived(ByteView location, LogIndex from, Callback<Result<std::vector<log::Entry>>> done);

 private:
  struct PendingRead {
    PendingRead(Executor& executor, Callback<Result<Block>> callback) : timer(executor), done(std::move(callback)) {}
    Timer timer;
    Callback<Result<Block>> done;
  };

  struct TierFailure {
    Offset offset;  // in the chunk
    Instant since;
  };

  void OnReadFailed(Offset offset, const Error& error);
  void FindFrom(LogIndex next, LogIndex end);
  void FinishRead(uint64_t id, Result<Block> block);

  ShardArchive* const shard_;
  const PartitionContext& context_;
  replica::Replica& replica_;
  const archive::Manifest& manifest_;
  const std::function<bool()> compacting_;
  std::set<uint64_t> dropped_;
  std::shared_ptr<Callback<LogIndex>> finding_;
  Offset leaving_before_;
  std::shared_ptr<Archiver> archiver_;
  std::map<uint64_t, std::shared_ptr<PendingRead>> reads_;
  uint64_t last_read_ = 0;
  std::shared_ptr<replica::ChunkQuery> answering_;
  std::unique_ptr<TierFailure> tier_failure_;
  std::shared_ptr<archive::Chunk> probed_;
  bool tier_found_ = false;  // in this process
  bool closed_ = false;
};

}  // namespace chronik::partition
