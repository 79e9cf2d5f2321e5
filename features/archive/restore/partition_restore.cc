// SPDX-License-Identifier: Apache-2.0
#include "features/archive/restore/partition_restore.h"

#include <algorithm>
#include <utility>

#include "kernel/partition/log_start.h"
#include "kernel/partition/partition_state.h"
#include "kernel/partition/retention_state.h"
#include "kernel/records/assign.h"
#include "kernel/records/control.h"

namespace chronik::restore {
namespace {

// Clients may know leader epochs of elections that the archive never saw, and ignore a leader with a lower one.
constexpr uint64_t kTermsSkipped = 1 << 18;

class PartitionRestore {
 public:
  PartitionRestore(const PartitionSource& source, const RestoreTarget& target, archive::Manifest manifest)
      : source_(source),
        target_(target),
        manifest_(std::move(manifest)),
        log_(target, std::max(manifest_.term, manifest_.end.term) + kTermsSkipped) {}

  Result<RestoredPartition> Run() {
    if (target_.skip_damaged) CHRONIK_RETURN_IF_ERROR(DropDamagedPrefix());
    CHRONIK_RETURN_IF_ERROR(log_.Create(source_.group, LogBegin()));
    state_ = partition::PartitionState(Offset(0), InheritedManifest());
    CHRONIK_RETURN_IF_ERROR(ReplayDeletedOffsets());
    ExpectChunks();
    for (const archive::Chunk& chunk : manifest_.chunks) CHRONIK_RETURN_IF_ERROR(RestoreChunk(chunk));
    state_.Commit(manifest_.end.offset);
    CHRONIK_RETURN_IF_ERROR(EndTransactions());
    CHRONIK_RETURN_IF_ERROR(LowerGroupOffsets());
    const log::Entry start = NextEntry(raft::EntryKind::kLogStart, partition::EncodeLogStart(manifest_.start));
    CHRONIK_RETURN_IF_ERROR(StatusOf(state_.Apply(start, target_.now)));
    CHRONIK_RETURN_IF_ERROR(log_.Append({start}));
    CHRONIK_RETURN_IF_ERROR(
        log_.Finish(ReplicaId(target_.node, 0), partition::PrependRetentionState(retention_, state_.Encode())));
    restored_.start = manifest_.start;
    restored_.end = log_.end().offset;
    return restored_;
  }

 private:
  // A marker is changed only on the disk, so a tiered partition copies its chunks from the first such marker on.
  bool StaysInSink(const archive::Chunk& chunk) const {
    return source_.tiered && (source_.undone.empty() || chunk.next_offset <= *source_.undone.begin());
  }

  void ExpectChunks() const {
    for (const archive::Chunk& chunk : manifest_.chunks) {
      if (!StaysInSink(chunk) || chunk.transactional) source_.catalog.Expect(source_.cluster_id, source_.group, chunk);
    }
  }

  // A log has no holes, so the chunks before a damaged one go with it.
  Status DropDamagedPrefix() {
    std::vector<archive::Chunk>& chunks = manifest_.chunks;
    ExpectChunks();
    auto first_kept = chunks.begin();
    for (auto chunk = chunks.begin(); chunk != chunks.end(); ++chunk) {
      const Status sound = ReadChunk(*chunk, [this](const std::vector<log::Entry>&) { return target_.on_progress(0); });
      if (sound.ok()) continue;
      if (!IsDamage(sound.error())) return sound;
      restored_.damage = sound.error().message;
      manifest_.start = chunk->next_offset;
      first_kept = std::next(chunk);
    }
    chunks.erase(chunks.begin(), first_kept);
    return {};
  }

  // The term before the first chunk is not archived. It only has to be the same on all replicas.
  archive::Position LogBegin() const {
    const auto first =
        std::ranges::find_if_not(manifest_.chunks, [this](const auto& chunk) { return StaysInSink(chunk); });
    if (first == manifest_.chunks.end()) return manifest_.end;
    return {first->first - 1, first == manifest_.chunks.begin() ? first->first_term : std::prev(first)->last_term,
            first->base_offset};
  }

  // A tiered partition needs only its transactions, to rebuild the index of aborted ones.
  Status ReadChunk(const archive::Chunk& chunk, const std::function<Status(std::vector<log::Entry>)>& visit) {
    CHRONIK_RETURN_IF_ERROR(source_.catalog.CheckListed(source_.cluster_id, source_.group, chunk));
    if (StaysInSink(chunk) && !chunk.transactional) return {};
    return source_.catalog.ReadChunk(source_.cluster_id, source_.group, chunk, visit);
  }

  // An aborted transaction may have gone into the coordinator's snapshot. The offsets before it are in the deleted
  // records.
  Status ReplayDeletedOffsets() {
    if (source_.offsets == nullptr || source_.undone.empty()) return {};
    const auto history = source_.catalog.WithBackups(source_.cluster_id, source_.group, manifest_);
    if (!history.ok()) return history.error();
    Offset next(0);
    const auto replay = [&](const std::vector<log::Entry>& block) -> Status {
      for (const log::Entry& entry : block) {
        const raft::EntryMeta& meta = entry.meta;
        if (meta.kind != raft::EntryKind::kData || meta.base_offset < next || meta.next_offset() > manifest_.start)
          continue;
        next = meta.next_offset();
        const auto batch = records::BatchView::Parse(entry.body);
        CHRONIK_RETURN_IF_ERROR(batch.ok() ? source_.offsets->Replay(*batch) : batch.error());
      }
      return target_.on_progress(0);
    };
    for (const archive::Chunk& chunk : *history) {
      const Status read = chunk.base_offset < manifest_.start ? ReadChunk(chunk, replay) : Status();
      if (!read.ok() && !IsDamage(read.error())) return read;
    }
    return {};
  }

  Status RestoreChunk(const archive::Chunk& chunk) {
    restored_.max_timestamp = std::max(restored_.max_timestamp, chunk.max_timestamp);
    copies_ = !StaysInSink(chunk);
    if (copies_) CHRONIK_RETURN_IF_ERROR(FillUpTo(chunk.first));
    return ReadChunk(chunk, [this](std::vector<log::Entry> block) { return RestoreBlock(std::move(block)); });
  }

  // An archive that was emptied begins again behind the internal entries that the log had dropped meanwhile.
  Status FillUpTo(LogIndex next) {
    const archive::Position end = log_.end();
    std::vector<log::Entry> noops;
    for (LogIndex index = end.index + 1; index < next; ++index)
      noops.push_back({{index, end.term, end.offset}, -1, {}});
    return noops.empty() ? Status() : log_.Append(std::move(noops));
  }

  // Most internal entries speak of the old cluster's members and objects, so they become no-ops.
  Status RestoreBlock(std::vector<log::Entry> entries) {
    uint64_t bytes = 0;
    for (log::Entry& entry : entries) {
      bytes += entry.meta.bytes;
      if (entry.meta.kind == raft::EntryKind::kData) {
        if (source_.undone.contains(entry.meta.base_offset)) CHRONIK_RETURN_IF_ERROR(TurnIntoAbort(entry));
        CHRONIK_RETURN_IF_ERROR(Replay(entry));
      } else if (entry.meta.is_gap() || entry.meta.kind == raft::EntryKind::kLoss ||
                 (entry.meta.kind == raft::EntryKind::kLink && copies_)) {
        CHRONIK_RETURN_IF_ERROR(state_.Apply(entry, target_.now));
      } else {
        entry = {{entry.meta.index, entry.meta.term, entry.meta.base_offset}, -1, {}};
      }
    }
    if (copies_) CHRONIK_RETURN_IF_ERROR(AppendWithSegments(std::move(entries)));
    return target_.on_progress(bytes);
  }

  Status TurnIntoAbort(log::Entry& entry) {
    const auto batch = records::BatchView::Parse(entry.body);
    const auto commit = batch.ok() ? records::ParseEndMarker(*batch) : batch.error();
    if (!commit.ok()) return commit.error();
    Bytes abort = records::BuildEndMarker(batch->producer_id(), batch->producer_epoch(),
                                          {.commit = false, .coordinator_epoch = commit->coordinator_epoch},
                                          batch->max_timestamp());
    records::AssignOffsets({abort.unsafe_mutable_data(), abort.size()}, batch->base_offset(),
                           batch->partition_leader_epoch());
    entry.meta.bytes = static_cast<uint32_t>(abort.size());
    entry.body = std::move(abort);
    ++restored_.undone_transactions;
    return {};
  }

  // The archive does not have the segments, so they follow from the configs that the topic had last.
  Status AppendWithSegments(std::vector<log::Entry> entries) {
    if (source_.segment_limits != nullptr) {
      for (const log::Entry& entry : entries) retention_.segments.Add(entry, *source_.segment_limits);
    }
    return log_.Append(std::move(entries));
  }

  Status Replay(const log::Entry& entry) {
    const auto batch = records::BatchView::Parse(entry.body);
    if (!batch.ok()) return batch.error();
    if (source_.offsets != nullptr && entry.meta.next_offset() > manifest_.start)
      CHRONIK_RETURN_IF_ERROR(source_.offsets->Replay(*batch));
    // A producer's sequence is not known for sure if chunks are skipped; a wrong one would be worse than none.
    if (batch->is_transactional() || !source_.tiered)
      CHRONIK_RETURN_IF_ERROR(StatusOf(state_.Apply(entry, target_.now)));
    state_.Commit(entry.meta.next_offset());
    return {};
  }

  // The transactions of a copy end at its source. If the archive lacks the seal of a promoted topic, it gets a new one.
  Status EndTransactions() {
    const bool sealed = state_.copy() && state_.copy()->sealed;
    if (IsCopied(source_.link) && !sealed) {
      // The state may have gone with deleted records. A tiered log has not been read, and may hold a seal.
      return state_.copy() || source_.tiered ? Status() : AppendCopyState({log_.end().offset});
    }
    CHRONIK_RETURN_IF_ERROR(AbortOpenTransactions());
    if (source_.link == metadata::LinkPhase::kNone || sealed) return {};
    return AppendCopyState(link::SealAt(log_.end().offset));
  }

  Status AppendCopyState(const link::CopyState& copy) {
    const log::Entry entry = NextEntry(raft::EntryKind::kLink, link::EncodeCopyState(copy));
    CHRONIK_RETURN_IF_ERROR(state_.Apply(entry, target_.now));
    return log_.Append({entry});
  }

  Status AbortOpenTransactions() {
    for (const records::ProducerStateTable::Description& producer : state_.producers().Describe()) {
      if (!producer.open_since) continue;
      const records::EndMarker abort{.commit = false, .coordinator_epoch = std::max(producer.coordinator_epoch, 0)};
      CHRONIK_RETURN_IF_ERROR(
          AppendRecord(records::BuildEndMarker(producer.producer_id, producer.epoch, abort, target_.now)));
      ++restored_.aborted_transactions;
    }
    return {};
  }

  Status LowerGroupOffsets() {
    if (source_.offsets == nullptr) return {};
    for (Bytes& batch : source_.offsets->Corrections(target_.now)) {
      CHRONIK_RETURN_IF_ERROR(AppendRecord(std::move(batch)));
      ++restored_.lowered_offsets;
    }
    return {};
  }

  // `batch` has one record.
  Status AppendRecord(Bytes batch) {
    records::AssignOffsets({batch.unsafe_mutable_data(), batch.size()}, log_.end().offset,
                           static_cast<int32_t>(log_.term().value));
    log::Entry entry = NextEntry(raft::EntryKind::kData, std::move(batch));
    entry.meta.offset_count = 1;
    entry.max_timestamp = target_.now.time_since_epoch().count();
    CHRONIK_RETURN_IF_ERROR(Replay(entry));
    return AppendWithSegments({std::move(entry)});
  }

  log::Entry NextEntry(raft::EntryKind kind, Bytes body) const {
    const archive::Position& end = log_.end();
    return {{end.index + 1, log_.term(), end.offset, 0, static_cast<uint32_t>(body.size()), kind}, -1, std::move(body)};
  }

  // The new cluster reads the old one's chunks, and never deletes them.
  archive::Manifest InheritedManifest() const {
    if (!source_.tiered) return {};
    archive::Manifest manifest = manifest_;
    manifest.TruncateAfter(LogBegin().index);
    if (manifest.chunks.empty() && !manifest_.chunks.empty()) return {};
    for (archive::Chunk& chunk : manifest.chunks) {
      if (chunk.origin.empty()) chunk.origin = source_.cluster_id;
    }
    return manifest;
  }

  const PartitionSource& source_;
  const RestoreTarget& target_;
  archive::Manifest manifest_;
  LogWriter log_;
  partition::PartitionState state_{Offset(0)};
  partition::RetentionState retention_;
  RestoredPartition restored_;
  bool copies_ = false;  // the current chunk goes to the disk
};

}  // namespace

Result<RestoredPartition> RestorePartition(const PartitionSource& source, const RestoreTarget& target) {
  auto manifest =
      source.catalog.ReadManifestToRestore(source.cluster_id, source.group, source.topic, target.upload_lag);
  if (manifest.ok()) return PartitionRestore(source, target, *std::move(manifest)).Run();
  if (!target.skip_damaged || !IsDamage(manifest.error())) return manifest.error();
  auto empty = PartitionRestore(source, target, {}).Run();
  if (empty.ok()) empty->damage = manifest.error().message;
  return empty;
}

}  // namespace chronik::restore
