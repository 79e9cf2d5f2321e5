// SPDX-License-Identifier: Apache-2.0
// One partition on its shard. It owns the replica and the parts that give the replica's log its meaning, and passes the
// replica's events to them. Callers use the part that they need.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kernel/partition/log_compaction.h"
#include "kernel/partition/partition_reader.h"
#include "kernel/partition/partition_writer.h"
#include "kernel/partition/retention.h"
#include "kernel/replica/state_machine.h"

namespace chronik::partition {

// Shard thread only.
class Partition final : public replica::StateMachine {
 public:
  Partition(Executor& executor, log::LogStore& store, log::TailCache& cache, PartitionEvents& events,
            RaftMetrics& metrics, const RefusedBatches& refused, records::ProducerPool& producers,
            model::PartitionRef ref, std::string topic, metadata::TopicSettings settings, replica::Options options,
            replica::InSyncReplicas::Limits in_sync, log::OpenedGroup opened, ShardArchive* archive);

  PartitionContext& context() { return context_; }
  const PartitionContext& context() const { return context_; }
  replica::Replica& replica() { return replica_; }
  const replica::Replica& replica() const { return replica_; }
  ReplicaSet& replicas() { return replicas_; }
  PartitionArchive& archive() { return archive_; }
  const PartitionArchive& archive() const { return archive_; }
  LogCompaction& compaction() { return compaction_; }
  Retention& retention() { return retention_; }
  PartitionReader& reader() { return reader_; }
  PartitionWriter& writer() { return writer_; }

  // The replica has failed because of what it read.
  bool corrupt() const { return corrupt_; }

  void Receive(replica::PeerMessage message);
  // See replica.h.
  Status RecoverAlone(raft::RecoverAlone how);
  // For an empty replica, with the result of PartitionArchive::LoadState.
  Status RecoverFromArchive(const PartitionState& archived);
  // What is waited for counts from now on by these, too.
  void SetSettings(const metadata::TopicSettings& settings);
  // Only a failback renames a topic.
  void SetTopicName(const std::string& name);
  // Calls back once nothing is in flight; then the partition may be destroyed and its group closed.
  void Close(Task done);

 private:
  Status RestoreCheckpoint(ByteView checkpoint) override;
  Bytes EncodeCheckpoint() const override;
  Bytes EncodeLocalState() const override { return compaction_.EncodeProgress(); }
  void RestoreLocalState(ByteView state) override { compaction_.RestoreProgress(state); }
  void Apply(const log::Entry& entry) override;
  void OnHighWatermark(Offset high_watermark) override;
  void OnPendingLost() override;
  void OnReadOnly() override { replicas_.OnReadOnly(); }
  void OnSoftState(const raft::SoftState& state) override { replicas_.OnSoftState(state); }
  void OnReady() override;
  void OnFailed(const Error& why) override {
    corrupt_ = why.code == ErrorCode::kCorrupt;
    archive_.StopArchiving();
    context_.events.OnFailed(context_.ref.group);
  }
  void OnRepaired() override { compaction_.StartOver(); }
  void OnTicked() override;
  bool MayQuiesce() const override { return !retention_.NeedsCutOff() && replicas_.MayQuiesce(); }
  bool IsInSync(ReplicaId follower) const override { return replicas_.IsPresumedInSync(follower); }
  void OnQuietUntilNow() override { replicas_.LookWhoIsInSync(); }
  std::optional<replica::ArchivedEntries> FindArchived(LogIndex index) override { return archive_.FindArchived(index); }
  void ReadArchived(ByteView location, LogIndex from, Callback<Result<std::vector<log::Entry>>> done) override {
    archive_.ReadArchived(location, from, std::move(done));
  }
  void OnArchiveUnreadable(LogIndex index) override { archive_.OnArchiveUnreadable(index); }
  void OnSnapshotInstalled(uint64_t bytes, Duration took) override;
  void OnSnapshotTaken() override { context_.snapshots.Count(); }
  void OnDurable(LogIndex index) override { writer_.OnDurable(index); }
  void OnRoundTrip(Duration took) override { context_.metrics.OnRoundTrip(took); }
  void OnAppendFailed(bool rejected) override { context_.metrics.OnAppendFailed(rejected); }

  bool corrupt_ = false;
  // Each part uses only those before it, and the replica.
  PartitionContext context_;
  ReplicaSet replicas_;
  PartitionArchive archive_;
  LogCompaction compaction_;
  Retention retention_;
  PartitionReader reader_;
  PartitionWriter writer_;
  replica::Replica replica_;  // last: it calls the rest
};

}  // namespace chronik::partition
