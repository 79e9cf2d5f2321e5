// SPDX-License-Identifier: Apache-2.0
// Reads of the records that exist only in the archive, and the local retention that leaves them there. Aborted
// transactions come from the same index for both tiers, because only the log start offset trims that.
#include <algorithm>
#include <utility>

#include "kernel/base/detach.h"
#include "kernel/partition/partition.h"

namespace chronik::partition {
namespace {

constexpr std::chrono::seconds kLookupPatience{10};
// A truncation may have to wait for another one, or for a follower.
constexpr std::chrono::seconds kLocalRetentionRetry{1};

// Clients retry at this error, and keep their position.
Error Unreadable(const Error& cause) {
  if (cause.code == ErrorCode::kShuttingDown) return cause;
  return {ErrorCode::kStorage, "the archive cannot be read: " + cause.message};
}

// A response that keeps little of a block must not hold all of it in memory.
replica::DataRead GatherBatches(const std::vector<log::Entry>& block, Offset from, const replica::DataLimit& limit) {
  replica::DataGathering data(from, limit);
  for (const log::Entry& entry : block) {
    if (entry.meta.next_offset() > from && !data.Add(entry)) break;
  }
  replica::DataRead read = data.Take();
  uint64_t block_bytes = 0;
  for (const log::Entry& entry : block) block_bytes += entry.meta.bytes;
  if (read.bytes() >= block_bytes / 4) return read;
  Bytes batches = std::exchange(read.batches, {}).Flatten();
  DetachIfSmall(batches, block_bytes);
  read.batches.Append(std::move(batches));
  return read;
}

}  // namespace

void Partition::ReadArchivedBatches(Offset from, replica::DataLimit limit, SinkWait wait,
                                    Callback<Result<replica::DataRead>> done) {
  const std::span<const archive::Chunk> chunks = archive_.RemoteChunks(from);
  if (chunks.empty()) return done(OutOfRange(from));
  archive_.ReadBlock(chunks.front(), {.offset = from}, true, archive_.PatienceFor(wait),
                     [this, from, limit, done = std::move(done)](const Result<PartitionArchive::Block>& block) mutable {
                       if (block.ok()) return done(GatherBatches(**block, from, limit));
                       const bool only_slow = block.error().code == ErrorCode::kTimedOut && !archive_.stalled();
                       done(only_slow ? Result(replica::DataRead{{}, from}) : Unreadable(block.error()));
                     });
}

// Looks at each block from `from` on that may have a record at `timestamp` or later. `out` is the best one so far.
void Partition::SearchArchive(const model::ListOffsetItem& item, Offset from, int64_t timestamp,
                              model::ListOffsetOutcome out, Callback<Result<model::ListOffsetOutcome>> done) {
  from = std::max(from, log_start_offset());
  const std::span<const archive::Chunk> chunks = archive_.RemoteChunks(from);
  const auto chunk = std::ranges::find_if(chunks, [&](const auto& c) { return c.max_timestamp >= timestamp; });
  const bool found_first = out.offset != Offset(-1) && item.timestamp != model::kMaxTimestamp;
  if (chunk == chunks.end() || found_first) return done(std::move(out));
  auto look = [this, item, timestamp, out, chunk_end = chunk->next_offset,
               done = std::move(done)](const Result<PartitionArchive::Block>& block) mutable {
    if (!block.ok()) return done(Unreadable(block.error()));
    if (!*block) return SearchArchive(item, chunk_end, timestamp, std::move(out), std::move(done));
    for (const log::Entry& entry : **block) {
      if (const Status looked = LookInto(entry, item, out); !looked.ok()) return done(looked.error());
      if (out.offset != Offset(-1) && item.timestamp != model::kMaxTimestamp) break;
    }
    const int64_t later = out.timestamp_ms < INT64_MAX ? out.timestamp_ms + 1 : INT64_MAX;
    SearchArchive(item, (*block)->back().meta.next_offset(), std::max(timestamp, later), std::move(out),
                  std::move(done));
  };
  archive_.ReadBlock(*chunk, {.offset = std::max(from, chunk->base_offset), .timestamp = timestamp}, false,
                     kLookupPatience, std::move(look));
}

// The local log is searched first. If it is cut meanwhile, the archive's search then covers what it has lost.
void Partition::SearchBothTiers(const model::ListOffsetItem& item, model::ListOffsetOutcome local,
                                Callback<model::ListOffsetOutcome> done) {
  const Offset start = log_start_offset();
  const std::span<const archive::Chunk> chunks = archive_.RemoteChunks(start);
  if (local.error || chunks.empty()) return done(std::move(local));
  int64_t timestamp = item.timestamp;
  if (item.timestamp == model::kMaxTimestamp) {
    timestamp = std::max<int64_t>(local.timestamp_ms, 0);
    for (const archive::Chunk& chunk : chunks) {
      if (chunk.base_offset >= start) timestamp = std::max(timestamp, chunk.max_timestamp);  // else it may be deleted
    }
  }
  SearchArchive(item, start, timestamp, {},
                [this, item, local, done = std::move(done)](Result<model::ListOffsetOutcome> remote) mutable {
                  if (!remote.ok()) return AnswerFound(item, remote.error(), {}, std::move(done));
                  const bool older =
                      item.timestamp == model::kMaxTimestamp && remote->timestamp_ms < local.timestamp_ms;
                  if (remote->offset == Offset(-1) || older) return done(std::move(local));
                  AnswerFound(item, {}, *std::move(remote), std::move(done));
                });
}

// Each replica decides this for itself, from the manifest that it has applied and from what its own sink holds.
void Partition::CutOffArchived(bool all) {
  if (!archive_.tiered() || replica_.closing()) return;
  const int64_t now = executor_.WallNow().time_since_epoch().count();
  const int64_t oldest = settings_.local_retention_ms < 0 ? INT64_MIN : now - settings_.local_retention_ms;
  // Local retention keeps whole chunks, which may be more than a full disk has room for. A full follower that lacks
  // a batch cannot apply the archive entries behind it, and gets past it only by a snapshot.
  const int64_t bytes =
      all || replica_.disk_full() || replica_.has_full_follower() ? 0 : settings_.local_retention_bytes;
  const LogIndex first = archive::FirstLocalIndex(archive_.manifest(), local_log(), bytes, oldest);
  if (first <= replica_.first_index()) return;
  local_retention_timer_.Start(kLocalRetentionRetry, [this] { CutOffArchived(); });
  archive_.FindInSink(first, [this](LogIndex found) {
    const bool droppable = found > replica_.first_index() && archive_.manifest().FindByIndex(found - 1) != nullptr;
    if (!droppable || !archive_.tiered() || std::exchange(cutting_off_, true)) return;
    archive_.OnLeavingDisk(found);
    CutOffBefore(found, cut_off_);
  });
}

}  // namespace chronik::partition
