// SPDX-License-Identifier: Apache-2.0
#include "features/archive/partition_refill.h"

#include <algorithm>
#include <chrono>
#include <format>

#include "features/archive/messages.h"
#include "features/archive/refill_entries.h"
#include "kernel/archive/sink/manifest_fetch.h"
#include "kernel/base/async.h"
#include "kernel/partition/linked_log.h"

namespace chronik::undelete {
namespace {

constexpr uint64_t kBlocksPerAppend = 2;
constexpr uint64_t kPendingChunksMax = 2;
constexpr std::chrono::milliseconds kUploadWait{50};

}  // namespace

// Without the lease, the sink may be a bare mount point, in which the partition would look empty.
void PartitionRefill::Run() {
  if (std::exchange(ordered_at_, target_.executor.Now())) return;
  if (!archive_.enabled() || !archive_.shard()->access().uploads)
    return End(Error{ErrorCode::kStorage, "its leader has no sink, or lacks the lease on the archive"});
  sink::FetchManifest(archive_.shard()->client(), archive::PartitionPrefix(source_.cluster_id, source_.partition.group),
                      source_.floor,
                      Guard([this](Result<archive::Manifest> manifest) { OnManifest(std::move(manifest)); }));
}

void PartitionRefill::OnManifest(Result<archive::Manifest> manifest) {
  const metadata::ArchivedRange& expected = source_.partition.archived;
  const bool damaged =
      !manifest.ok() && (manifest.error().code == ErrorCode::kNotFound || manifest.error().code == ErrorCode::kCorrupt);
  if (damaged && source_.start > Offset(0) && source_.start >= expected.end) manifest = archive::Manifest{};
  if (!manifest.ok())
    return End(Error{manifest.error().code,
                     std::format("the offsets before {}: {}", expected.end.value, manifest.error().message)});
  if (expected.complete && std::max(manifest->end.offset, source_.start) < expected.end) {
    return End(Error{ErrorCode::kNotFound, std::format("its archive ends at offset {} instead of {}",
                                                       manifest->end.offset.value, expected.end.value)});
  }
  chunks_ = {manifest->start, std::move(manifest->chunks)};
  source_.with_deleted ? ListBackups() : Scan();
}

// The backups are listed after the manifest was read, because each one precedes the manifest that lacks its records.
void PartitionRefill::ListBackups() {
  const Duration kept = archive_.shard()->options().keep_deleted;
  const auto backups = std::make_shared<archive::BackupListing>(
      source_.cluster_id, target_.AgreedNow() - std::chrono::ceil<WallTime::duration>(kept));
  archive_.shard()->client().List(
      archive::BackupPrefix(source_.cluster_id, source_.partition.group),
      [backups](const archive::Object& object) { backups->Add(object.key); },
      Guard([this, backups](const Status& listed) { listed.ok() ? ReadBackups(backups->current()) : End(listed); }));
}

// The newest one comes first, so that this branch of the history wins over one that a recovery has abandoned.
void PartitionRefill::ReadBackups(std::vector<std::string> keys) {
  if (keys.empty()) return Scan();
  const std::string key = std::move(keys.back());
  keys.pop_back();
  auto prepend = [this, key, keys = std::move(keys)](const Result<Bytes>& bytes) mutable {
    const auto backup = bytes.ok() ? archive::DecodeBackup(*bytes) : bytes.error();
    if (!backup.ok()) return End(Error{backup.error().code, key + ": " + backup.error().message});
    chunks_.Prepend(*backup);
    ReadBackups(std::move(keys));
  };
  archive_.shard()->client().Get(key, 0, 0, Guard(std::move(prepend)));
}

void PartitionRefill::Scan() {
  range_ = {chunks_.start, chunks_.chunks.empty() ? chunks_.start : chunks_.chunks.back().next_offset};
  for (archive::Chunk& chunk : chunks_.chunks) {
    if (chunk.origin.empty()) chunk.origin = source_.cluster_id;
    range_.bytes += chunk.log_bytes;
  }
  range_.end = std::max(range_.start, range_.end);
  term_ = target_.replica.soft_state().term;
  start_ = std::max(chunks_.start, source_.start);
  // The block of the last record may end with internal entries that the log lacks.
  scan_ = std::make_shared<partition::ChunkScan>(*archive_.shard(), source_.partition.group, std::move(chunks_.chunks),
                                                 std::max(start_, target_.replica.high_watermark() - 1));
  Read();
}

// A tiered topic may be larger than the disk, so it is not written faster than it is uploaded.
void PartitionRefill::Read() {
  if (target_.executor.Now() - *ordered_at_ > kOrderLifetime) return End({});
  const archive::Options& options = archive_.shard()->options();
  if (archive_.tiered() && archive_.pending_bytes() > kPendingChunksMax * options.chunk_bytes)
    return timer_.Start(kUploadWait, [this] { Read(); });
  scan_->Next(kBlocksPerAppend * options.block_bytes, Guard([this](const Result<std::vector<log::Entry>>& archived) {
                archived.ok() ? Append(*archived) : End(archived.error());
              }));
}

// Within one term the log does not lose what the scan has passed.
void PartitionRefill::Append(const std::vector<log::Entry>& archived) {
  const auto log = partition::DescribeLinked(target_);
  if (!log.ok() || log->sealed() || target_.replica.soft_state().term != term_) return End(StatusOf(log));
  auto entries = RefillEntries(*log, start_, archived);
  if (!entries.ok()) return End(entries.error());
  if (archived.empty() && entries->empty())
    return partition::Seal(target_, Guard([this](const Status& sealed) { End(sealed); }));
  if (const Status room = target_.replica.CheckRoom(); !room.ok()) return End(room);
  auto go_on = Guard([this, advances = !entries->empty()](const Status& committed) {
    if (advances) problem_.clear();
    committed.ok() ? Read() : End(committed);
  });
  partition::AppendLinked(target_, *std::move(entries), AnswerOn<Status>(target_.executor, std::move(go_on)));
}

void PartitionRefill::End(const Status& status) {
  problem_ = status.ok() ? "" : status.error().message;
  ended_at_ = target_.executor.Now();
  scan_.reset();
}

}  // namespace chronik::undelete
