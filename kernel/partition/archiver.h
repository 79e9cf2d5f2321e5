// SPDX-License-Identifier: Apache-2.0
// Carries out the jobs of an archive::UploadPlanner for one leadership of a partition. Shard thread only.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "kernel/archive/backup.h"
#include "kernel/archive/manifest_publisher.h"
#include "kernel/archive/sink/chunk_upload.h"
#include "kernel/archive/upload_planner.h"
#include "kernel/base/timer.h"
#include "kernel/partition/partition_archive.h"
#include "kernel/partition/shard_archive.h"

namespace chronik::partition {

class Archiver final : public Cancellable {
 public:
  // The arguments outlive Stop. The replica leads and is ready.
  Archiver(ShardArchive& shard, const PartitionContext& context, const PartitionArchive& archive);

  // Plans again, in a task of its own.
  void Wake();
  void OnBatch(const raft::EntryMeta& batch);
  void OnBootstrap();
  void OnChunkNotFound();
  // Reads a block of the chunk with entry `index`. A damaged or missing chunk is replaced, or else stays reported.
  void CheckBlock(LogIndex index, const archive::BlockQuery& query);
  void OnChunkResponse(ReplicaId from, const replica::ChunkQuery& response);
  // Uploads the pending records now. Returns whether the sink has all records, with their manifest.
  bool Flush();
  void Stop();

  bool published() const { return planner_.published(); }
  bool rewriting() const { return planner_.rewriting(); }
  model::ArchiveCondition condition() const;

 private:
  // The sweep does not see the chunks that only a backup needs.
  struct Listing {
    archive::PartitionSweep sweep;
    archive::BackupListing backups;
    std::set<std::string> named = {};  // the keys of the manifest's chunks

    void Add(const archive::Object& object) {
      backups.Add(object.key);
      if (!backups.Spares(object.key) || named.contains(object.key)) sweep.Add(object);
    }
  };

  // A sweep that waits to hear which replicas find a chunk that it has missed.
  struct Poll {
    archive::Sweep sweep;
    bool deletes;
    Instant begun;
    uint64_t nonce;
    std::map<ReplicaId, bool> found;
  };

  // A listing cannot see damage, so its block is read again until it is sound or its chunk has gone.
  struct Damage {
    uint64_t nonce;
    archive::BlockQuery query;
    std::string message;
  };

  const archive::Manifest& manifest() const;
  archive::LeaderLog DescribeLog() const;
  Instant Now() const { return client_.executor().Now(); }
  archive::UploadPlanner::Job NextJob();
  void Plan();
  void Rest(const archive::UploadPlanner::Idle& idle);
  void OnTurn();
  void Upload(archive::Upload upload);
  void Merge(const std::vector<archive::Chunk>& chunks);
  using ReadFunction = decltype(sink::ChunkUpload::Source::read);
  std::shared_ptr<sink::ChunkUpload> NewUpload(archive::Upload upload, uint64_t nonce, ReadFunction read);
  std::shared_ptr<sink::ChunkUpload> NewUploadFromLog(const archive::Upload& upload);
  void Run(const std::shared_ptr<sink::ChunkUpload>& upload, Callback<Result<archive::Chunk>> done);
  void PrepareNext();
  void ReadEntries(LogIndex from, LogIndex last, log::ReadCallback done);
  void OnUploaded(Offset start, archive::Chunk chunk);
  void Commit(const archive::Change& change);
  void Propose(const archive::Change& change);
  void Publish();
  void EnsureReceipt();
  void Sweep(bool deletes);
  void List(std::set<std::string> clusters, const std::shared_ptr<Listing>& listing, Callback<Status> done);
  void AskOthers(archive::Sweep sweep, bool deletes, Instant begun);
  void EndPoll();
  void OnSwept(archive::Sweep sweep, bool deletes, Instant begun);
  void ProbeOldestChunk();
  void Probe(const archive::Chunk& chunk, const archive::BlockQuery& query);
  void ProbeDamage();
  void ForgetRemovedDamage();
  void Remove(std::vector<std::string> keys);
  void OnSweepFailed(const Error& error);
  void Fail(const Error& error);
  void EndJob();
  archive::PartitionSweep::Leader DescribeLeader();

  ShardArchive& shard_;
  sink::SinkClient& client_;
  const PartitionContext& context_;
  const PartitionArchive& archive_;
  replica::Replica& replica_;
  const GroupId group_;
  const Term term_;
  const LogIndex elected_at_;
  std::map<LogIndex, uint64_t>
      replacements_;                    // the nonces of verified ones, by their entries, while a member may lack those
  std::map<LogIndex, Damage> damaged_;  // by the first entry of the chunk
  Timer damage_timer_{client_.executor()};
  archive::UploadPlanner planner_;
  Timer timer_;
  enum class State : uint8_t { kIdle, kQueued, kRunning } state_ = State::kIdle;
  std::shared_ptr<sink::ChunkUpload> upload_;
  std::shared_ptr<sink::ChunkUpload> prepared_;          // the append that probably follows
  std::vector<std::pair<LogIndex, Offset>> log_starts_;  // the kLogStart entries that the upload has read
  archive::ManifestPublisher publisher_;
  std::string error_;  // of the latest job but a sweep
  std::string sweep_error_;
  std::string probe_error_;
  Timer probe_timer_{client_.executor()};
  std::unique_ptr<Poll> poll_;
  bool other_sink_ = false;
  bool has_receipt_ = false;      // or it is being stored
  std::string foreign_manifest_;  // see archive::Sweep
  size_t set_aside_ = 0;          // chunks
  bool read_compacted_ = false;   // the upload has a batch that has lost records
};

}  // namespace chronik::partition
