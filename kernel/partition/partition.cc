// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/partition.h"

#include <algorithm>

#include "kernel/base/log.h"
#include "kernel/partition/log_losses.h"
#include "kernel/raft/recover.h"

namespace chronik::partition {

Partition::Partition(Executor& executor, log::LogStore& store, log::TailCache& cache, PartitionEvents& events,
                     RaftMetrics& metrics, const RefusedBatches& refused, records::ProducerPool& producers,
                     model::PartitionRef ref, std::string topic, metadata::TopicSettings settings,
                     replica::Options options, replica::InSyncReplicas::Limits in_sync, log::OpenedGroup opened,
                     ShardArchive* archive)
    : context_{executor, events,           metrics,  replica_,
               ref,      std::move(topic), settings, PartitionState(opened.bounds.first_offset)},
      replicas_(context_, options, in_sync),
      archive_(archive, context_, [this] { return compaction_.running(); }),
      compaction_(context_, archive_),
      retention_(context_, replicas_, archive_, producers),
      reader_(context_, replicas_, archive_),
      writer_(context_, replicas_, refused, cache, in_sync, options.leader_lease),
      replica_(executor, store, cache, *this, std::move(options), std::move(opened)) {
  retention_.OnSettings();
  replica_.SetDefersSyncs(context_.settings.defers_syncs);
}

void Partition::Close(Task done) {
  reader_.WakeAllWatchers();
  writer_.Close();
  replicas_.Close();
  retention_.Close();
  compaction_.Stop();
  archive_.Close();
  replica_.Close(std::move(done));
}

void Partition::Receive(replica::PeerMessage message) {
  const ReplicaId from = message.from;
  const auto* const status = std::get_if<replica::CompactionStatus>(&message.body);
  if (status != nullptr && message.to == replicas_.self()) return compaction_.OnStatus(from, *status);
  if (const auto* query = std::get_if<replica::ChunkQuery>(&message.body)) return archive_.OnChunkQuery(from, *query);
  if (const auto* fetch = std::get_if<replica::FetchEntries>(&message.body)) archive_.OnFetchEntries(from, *fetch);
  const bool had_full_follower = replica_.has_full_follower();
  replica_.Receive(std::move(message));
  if (!had_full_follower && replica_.has_full_follower()) retention_.CutOffArchived();
  writer_.AnswerInSync();
  replicas_.OnHeardFrom(from);
}

void Partition::SetSettings(const metadata::TopicSettings& settings) {
  if (std::exchange(context_.settings, settings) != settings) retention_.OnSettings();
  replica_.SetDefersSyncs(settings.defers_syncs);
  if (replica_.is_ready()) writer_.AnswerInSync();
  archive_.Wake();
}

// Should the state be ahead of the log, what is known of producers goes with what the log lacks. The log is continued
// where it ends, unless older records exist only in the archive and the log does not reach the archive's end.
Status Partition::RecoverAlone(raft::RecoverAlone how) {
  compaction_.StartOver();
  const raft::RaftGroup* const raft = replica_.raft();
  const bool has_tier = archive_.has_tier();
  if (raft == nullptr || (!has_tier && raft->last_index() < replica_.first_index())) return replica_.RecoverAlone(how);
  replica::Checkpoint fallback;
  fallback.applied = replica_.log_begin();
  fallback.next_offset = replica_.first_offset();
  const archive::Position end = archive_.manifest().end;
  std::optional<LogIndex> last_archived = raft->last_index();
  if (has_tier && end.index > raft->commit_index() && raft->TermAt(end.index) != end.term) {
    fallback.applied = {end.index, end.term};
    fallback.next_offset = end.offset;
    last_archived.reset();
  }
  const Offset start = std::min(context_.log_start_offset(), std::max(replica_.log_end_offset(), fallback.next_offset));
  fallback.state = context_.state.Rewound(start, fallback.next_offset, last_archived).Encode();
  return replica_.RecoverAlone(how, fallback);
}

// The terms are skipped first, because a replica that crashes once its log has moved elects itself.
Status Partition::RecoverFromArchive(const PartitionState& archived) {
  const archive::Manifest& manifest = archived.manifest();
  compaction_.StartOver();
  replica_.Campaign(std::max(manifest.term, manifest.end.term) + raft::kTermsSkipped);
  replica::Checkpoint checkpoint;
  checkpoint.applied = {manifest.end.index, manifest.end.term};
  checkpoint.next_offset = manifest.end.offset;
  checkpoint.state = archived.Encode();
  return replica_.RecoverAlone({.learner = true, .joining = true}, checkpoint);
}

void Partition::OnSnapshotInstalled(uint64_t bytes, Duration took) {
  context_.snapshots.Count();
  context_.metrics.OnSnapshotInstalled(context_.installs, bytes, took);
  compaction_.StartOver();
}

Bytes Partition::EncodeCheckpoint() const {
  Bytes checkpoint = PrependRetentionState(context_.retention, context_.state.Encode());
  if (replica_.store().cluster_version() < metadata::kMissedRecordsVersion) return checkpoint;
  return PrependHiddenOffsets(context_.retention.hidden, std::move(checkpoint));
}

Status Partition::RestoreCheckpoint(ByteView checkpoint) {
  auto retention = TakeRetentionState(checkpoint);
  if (!retention.ok()) return retention.error();
  auto state = PartitionState::Decode(checkpoint);
  if (!state.ok()) return state.error();
  reader_.OutdatePublished();
  context_.state = *std::move(state);
  context_.retention = *std::move(retention);
  archive_.OnRestored();
  retention_.OnRestored();
  return {};
}

void Partition::Apply(const log::Entry& entry) {
  const raft::EntryKind kind = entry.meta.kind;
  reader_.OutdatePublished();
  compaction_.Applied(entry);
  retention_.OnApplied(entry);
  const auto changes = context_.state.Apply(entry, context_.AgreedNow());
  // The entry comes from a store, a peer or a sink, and may be malformed or of a newer format.
  if (!changes.ok()) return replica_.FailForGood(changes.error());
  archive_.OnApplied(entry.meta, *changes);
  if (kind == raft::EntryKind::kArchive) retention_.CutOffArchived();
  if (kind == raft::EntryKind::kLogStart) retention_.OnLogStart();
  if (kind == raft::EntryKind::kData) writer_.OnCommitted(entry.meta);
}

void Partition::OnHighWatermark(Offset high_watermark) {
  context_.state.Commit(high_watermark);
  retention_.LimitProducers();
  writer_.OnHighWatermark(high_watermark);
  reader_.OnHighWatermark(high_watermark);
}

void Partition::OnPendingLost() {
  archive_.StopArchiving();
  context_.state.DropPending(replica_.first_offset());
  writer_.OnPendingLost();
  reader_.WakeAllWatchers();
}

void Partition::OnReady() {
  RecordLoss(context_);
  replicas_.OnReady();
  archive_.Wake();
  context_.events.OnReady(context_.ref.group);
}

void Partition::OnTicked() {
  if (!replicas_.LookIfDue()) return;
  retention_.CutOff();
  replicas_.AdvanceMove();
}

void Partition::SetTopicName(const std::string& name) {
  if (std::exchange(context_.topic, name) == name) return;
  context_.topic_traffic.reset();
  for (PartitionSeries* series : {&context_.elections, &context_.snapshots, &context_.installs}) series->Drop();
  replicas_.OnRenamed();
}

}  // namespace chronik::partition
