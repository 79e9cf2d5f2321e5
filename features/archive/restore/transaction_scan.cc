// SPDX-License-Identifier: Apache-2.0
#include "features/archive/restore/transaction_scan.h"

#include <algorithm>
#include <format>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "kernel/archive/sweep.h"
#include "kernel/metadata/link.h"
#include "kernel/records/control.h"
#include "kernel/records/record.h"
#include "kernel/records/validate.h"

namespace chronik::restore {
namespace {

// An archive without a horizon is taken to be whole until this many times the lag of uploads before its end.
constexpr int kLagsWithoutHorizon = 3;

class TransactionScan {
 public:
  TransactionScan(Catalog& catalog, const metadata::MetadataImage& source, const RestoreTarget& target)
      : catalog_(catalog), source_(source), target_(target) {}

  Result<Cut> Run(const metadata::Topic& coordinators) {
    for (size_t i = 0; i < coordinators.partitions.size(); ++i) {
      const Status read = ReadCoordinator(PartitionId(static_cast<int32_t>(i)), coordinators.partitions[i].group);
      if (read.ok()) continue;
      const char* const hint = IsDamage(read.error()) ? "; --restore-skip-damaged goes on without it" : "";
      return Error{read.error().code, std::format("{}-{}: {}{}", coordinators.name, i, read.error().message, hint)};
    }
    const Result<WallTime> flushed = catalog_.ReadFlushTime(source_.cluster_id());
    if (!flushed.ok()) return flushed.error();
    const WallTime newest = cut_.newest_record();
    const std::optional<WallTime> horizon = catalog_.HorizonOf(source_.cluster_id());
    // One lag more allows for wrong clocks, and for a copy of the sink whose objects arrive in any order.
    const WallTime trusted = std::min(newest, horizon.value_or(newest - kLagsWithoutHorizon * target_.upload_lag));
    const CutLimits limits{
        std::max(*flushed, trusted - target_.upload_lag),
        catalog_.LastWritten(archive::MetadataPrefix(source_.cluster_id()) + "image-").value_or(WallTime::max()),
        target_.upload_lag, horizon.value_or(WallTime::max())};
    std::vector<metadata::TopicPtr> topics;
    source_.ForEachTopic([&](const metadata::TopicPtr& topic) {
      if (topic->id != coordinators.id) topics.push_back(topic);
    });
    std::map<txn::PartitionName, ArchivedTail> tails;
    for (const metadata::TopicPtr& topic : topics) {
      for (size_t i = 0; i < topic->partitions.size(); ++i) {
        auto tail = ReadTail(*topic, topic->partitions[i].group, limits.whole_until - target_.upload_lag);
        if (!tail.ok()) return tail.error();
        tails[{topic->name, static_cast<int32_t>(i)}] = *std::move(tail);
      }
    }
    return cut_.Find(tails, limits);
  }

 private:
  Status ForEachEntry(GroupId group, const archive::Chunk& chunk,
                      const std::function<Status(const log::Entry&)>& visit) {
    CHRONIK_RETURN_IF_ERROR(catalog_.CheckListed(source_.cluster_id(), group, chunk));
    return catalog_.ReadChunk(source_.cluster_id(), group, chunk, [&](const std::vector<log::Entry>& block) -> Status {
      for (const log::Entry& entry : block) CHRONIK_RETURN_IF_ERROR(visit(entry));
      return target_.on_progress(0);
    });
  }

  // The backups have the records from before the coordinator's latest snapshots.
  Status ReadCoordinator(PartitionId coordinator, GroupId group) {
    const auto manifest = catalog_.ReadManifest(source_.cluster_id(), group);
    // The first manifest follows the first chunk. Until then, the partition's producers count as unknown.
    if (!manifest.ok() && manifest.error().code == ErrorCode::kNotFound) return {};
    if (!manifest.ok()) return target_.skip_damaged && IsDamage(manifest.error()) ? Status() : manifest.error();
    const auto history = catalog_.WithBackups(source_.cluster_id(), group, *manifest);
    if (!history.ok()) return history.error();
    for (const archive::Chunk& chunk : *history) catalog_.Expect(source_.cluster_id(), group, chunk);
    LogIndex read_until;  // the chunks of backups may overlap
    for (const archive::Chunk& chunk : *history) {
      const Status read = ForEachEntry(group, chunk, [&](const log::Entry& entry) {
        if (entry.meta.index <= read_until) return Status();
        read_until = entry.meta.index;
        return entry.meta.kind == raft::EntryKind::kData ? AddRecords(coordinator, entry) : Status();
      });
      const bool dispensable = target_.skip_damaged || chunk.next_offset <= manifest->start;
      if (!read.ok() && !(dispensable && IsDamage(read.error()))) return read;
    }
    return {};
  }

  Status AddRecords(PartitionId coordinator, const log::Entry& entry) {
    const auto batch = records::BatchView::Parse(entry.body);
    if (!batch.ok()) return batch.error();
    auto records = records::RecordIterator::Open(*batch, records::kStoredDecompressedBytesMax);
    if (!records.ok()) return records.error();
    for (;;) {
      const auto more = records->Next();
      if (!more.ok() || !*more) return StatusOf(more);
      const auto decoded = txn::DecodeRecord(records->record().key.value_or(ByteView()), records->record().value);
      if (!decoded.ok()) return decoded.error();
      if (*decoded) cut_.AddRecord(coordinator, batch->max_timestamp(), **decoded);
    }
  }

  // Damage is left to the restore of the partition, which reports it or skips it.
  Result<ArchivedTail> ReadTail(const metadata::Topic& topic, GroupId group, WallTime from) {
    const auto manifest = catalog_.ReadManifestToRestore(source_.cluster_id(), group, topic.name, target_.upload_lag);
    if (!manifest.ok() && !IsDamage(manifest.error())) return manifest.error();
    // A copy has the transactions of another cluster. Its name may have had this cluster's, before a failback.
    const metadata::TopicLink link = metadata::TopicLinkOf(topic.configs);
    if (!manifest.ok() || IsReadOnly(link.phase)) return ArchivedTail{.all_deleted = true, .written = WallTime::max()};
    ArchivedTail tail{
        .from_first_offset = manifest->start == Offset(0) && link.phase == metadata::LinkPhase::kNone,
        .all_deleted = manifest->start > Offset(0) && manifest->start >= manifest->end.offset,
        .written = catalog_.LastWritten(archive::PartitionPrefix(source_.cluster_id(), group) + "manifest-")};
    const auto history =
        topic.name == kOffsetsTopic ? catalog_.WithBackups(source_.cluster_id(), group, *manifest) : manifest->chunks;
    if (!history.ok()) return history.error();
    std::vector<archive::Chunk> recent;
    for (const archive::Chunk& chunk : *history) {
      const WallTime newest{std::chrono::milliseconds(chunk.max_timestamp)};
      tail.newest_record = std::max(tail.newest_record, newest);
      if (chunk.transactional && newest < from) tail.from_first_offset = false;
      // The seal of a link may be in any chunk.
      const bool matters = chunk.transactional || (!recent.empty() && link.phase != metadata::LinkPhase::kNone);
      if (matters && (newest >= from || !recent.empty())) recent.push_back(chunk);
    }
    for (const archive::Chunk& chunk : recent) catalog_.Expect(source_.cluster_id(), group, chunk);
    for (const archive::Chunk& chunk : recent) {
      const Status read = ForEachEntry(group, chunk, [&](const log::Entry& entry) {
        if (entry.meta.kind == raft::EntryKind::kLink) NoteCopied(link, tail);
        const bool inherited = !chunk.origin.empty() || archive::IsRecoveryBetween(entry.meta.term, manifest->term);
        return entry.meta.kind == raft::EntryKind::kData ? AddMarker(entry, inherited, tail) : Status();
      });
      if (!read.ok() && !IsDamage(read.error())) return read.error();
    }
    return tail;
  }

  // The markers so far were copied, from a deleted topic of this cluster or from another cluster.
  static void NoteCopied(const metadata::TopicLink& link, ArchivedTail& tail) {
    if (link.link != metadata::kRestoreLink) tail.markers.clear();
    for (auto& marker : tail.markers) marker.inherited = true;
  }

  static Status AddMarker(const log::Entry& entry, bool inherited, ArchivedTail& tail) {
    const auto batch = records::BatchView::Parse(entry.body);
    if (!batch.ok() || !batch->is_control() || batch->record_count() == 0) return StatusOf(batch);
    if (!tail.markers.empty() && entry.meta.base_offset <= tail.markers.back().offset) return {};
    const auto marker = records::ParseEndMarker(*batch);
    if (!marker.ok()) return marker.error();
    tail.markers.push_back({entry.meta.base_offset, batch->producer_id(), batch->producer_epoch(), marker->commit,
                            batch->max_timestamp(), inherited});
    return {};
  }

  Catalog& catalog_;
  const metadata::MetadataImage& source_;
  const RestoreTarget& target_;
  TransactionCut cut_;
};

}  // namespace

// A cluster's first transactions may be newer than its archived metadata.
Result<Cut> FindCut(Catalog& catalog, const metadata::MetadataImage& source, const RestoreTarget& target) {
  const metadata::TopicPtr coordinators = source.FindTopic(kTransactionsTopic);
  return TransactionScan(catalog, source, target).Run(coordinators ? *coordinators : metadata::Topic());
}

}  // namespace chronik::restore
