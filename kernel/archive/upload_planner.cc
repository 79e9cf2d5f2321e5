// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/upload_planner.h"

#include <algorithm>
#include <utility>

#include "kernel/base/mutation.h"

namespace chronik::archive {
namespace {

// A chunk of large batches waits for chunk_entries only up to this many times chunk_bytes. A tiered partition does not
// wait at all, because it frees its disk by chunks.
constexpr uint64_t kGrowthMax = 4;
// A bootstrap starts an upload if this share of a chunk is pending. The replica does not wait for that upload, because
// a slow sink must not prolong the time with too few replicas.
constexpr uint64_t kBootstrapShare = 8;
// A long listing must not occupy the sink all the time.
constexpr int kRestPerCheck = 5;
// Health reports a failed listing until another one has succeeded.
constexpr std::chrono::seconds kCheckAfterFailure{10};

// Whether the local log has every record of the chunk that can still be read.
bool IsLocal(const Chunk& chunk, const LeaderLog& log) {
  if (chunk.first >= log.local.first_index) return true;
  return chunk.last >= log.local.first_index && log.local.first_offset <= log.start;
}

uint64_t LocalChunkBytes(const Manifest& manifest, const LeaderLog& log) {
  uint64_t bytes = 0;
  for (const Chunk& chunk : manifest.chunks) bytes += IsLocal(chunk, log) ? chunk.log_bytes : 0;
  return bytes;
}

// If retention has deleted `first`, the archive begins anew with the local log.
Upload UploadOf(LogIndex first, LogIndex last, const Manifest& manifest, const LeaderLog& log) {
  const bool deleted = first < log.local.first_index;
  // Another replica may have dropped the records of a verified chunk, so its replacement is verified too.
  const bool replaces_verified =
      std::ranges::any_of(manifest.chunks, [&](const Chunk& chunk) { return chunk.verified && chunk.last >= first; });
  return {.first = deleted ? log.local.first_index : first,
          .last = last,
          .start = deleted ? log.local.first_offset : manifest.start,
          .read_back = log.tiered || replaces_verified};
}

}  // namespace

bool Upload::EndsWith(LogIndex index, uint64_t bytes) const {
  if (index >= last) return true;
  const bool enough = bytes >= max_bytes || (bytes >= enough_bytes && index - first + 1 >= enough_entries);
  return enough && (boundaries.empty() || std::ranges::binary_search(boundaries, index));
}

// The records that a leader inherits have waited for an unknown time, so they are uploaded at once. Its predecessor
// may also have left orphans, or an unpublished manifest.
UploadPlanner::UploadPlanner(const Options& options, const Manifest& manifest, const LeaderLog& log, Instant now)
    : options_(options), sweeps_(options.delete_delay), tiered_(log.tiered), end_(manifest.end.index) {
  if (log.applied.offset > Offset(0) || IsRecoveryBetween(manifest.term, log.applied.term)) sweeps_.Request(now);
  wrote_all_ = manifest.chunks.empty();
  // A restored manifest has not been published under this cluster's id.
  unpublished_ = !manifest.chunks.empty() && !manifest.chunks.back().origin.empty();
  if (log.applied.offset <= manifest.end.offset) return;
  urgent_ = true;
  pending_bytes_ = log.local.bytes - std::min(log.local.bytes, LocalChunkBytes(manifest, log));
  marks_.push_back({manifest.end.offset, now});
}

bool UploadPlanner::HasEnough() const {
  if (pending_bytes_ < options_.chunk_bytes) return false;
  return tiered_ || pending_entries_ >= options_.chunk_entries || pending_bytes_ >= kGrowthMax * options_.chunk_bytes;
}

bool UploadPlanner::OnBatch(Offset base_offset, uint64_t bytes, Instant now) {
  const bool was_idle = marks_.empty();
  const bool had_enough = HasEnough();
  if (std::exchange(mark_next_, false) || was_idle || unmarked_bytes_ >= options_.chunk_bytes / 4) {
    marks_.push_back({base_offset, now});
    unmarked_bytes_ = 0;
  }
  unmarked_bytes_ += bytes;
  pending_bytes_ += bytes;
  ++pending_entries_;
  return was_idle || HasEnough() != had_enough;
}

bool UploadPlanner::OnBootstrap() {
  return pending_bytes_ >= options_.chunk_bytes / kBootstrapShare && !std::exchange(urgent_, true);
}

void UploadPlanner::Hurry(Instant now) {
  urgent_ = true;
  if (!check_at_) check_at_ = now;
}

std::optional<Instant> UploadPlanner::pending_since() const {
  return marks_.empty() ? std::nullopt : std::optional(marks_.front().time);
}

UploadPlanner::Job UploadPlanner::Next(const Manifest& manifest, const LeaderLog& log, Instant now) {
  tiered_ = log.tiered;
  const bool pending = log.applied.offset > std::max(manifest.end.offset, log.start);
  if (!pending) {
    marks_.clear();
    pending_bytes_ = pending_entries_ = 0;
    urgent_ = false;
  } else if (marks_.empty()) {
    marks_.push_back({manifest.end.offset, now});
  }
  std::erase_if(missing_, [&](LogIndex first) { return manifest.FindByIndex(first) == nullptr; });
  const auto left_disk = [&](LogIndex first) {
    return !missing_.contains(first) || !IsLocal(*manifest.FindByIndex(first), log);
  };
  if (std::erase_if(damaged_, left_disk) > 0) check_at_ = now;
  if (now < backoff_.until()) return Idle{backoff_.until()};
  if (unpublished_ && surveyed_) return Publish{};
  if (sweeps_.due() && *sweeps_.due() <= now) return SweepNow{!CHRONIK_MUTANT(orphans_are_not_swept)};
  if (check_at_ && *check_at_ <= now) return SweepNow{};
  Job job = forked_ ? Idle{} : NextWrite(manifest, log, now);
  auto* const idle = std::get_if<Idle>(&job);
  if (idle == nullptr) return surveyed_ ? job : SweepNow{};
  const auto rewrite_at = log.compacted && log.keeps_chunks ? std::optional(now + options_.max_delay) : std::nullopt;
  for (const std::optional<Instant>& due : {sweeps_.due(), check_at_, rewrite_at}) {
    if (due) idle->until = std::min(idle->until.value_or(*due), *due);
  }
  return job;
}

UploadPlanner::Job UploadPlanner::NextWrite(const Manifest& manifest, const LeaderLog& log, Instant now) {
  if (unpublished_) return Publish{};
  if (outdated_) return Trim{{manifest.version, manifest.start, manifest.end, std::nullopt}};
  // The replacement of a compactable chunk may lack the mark, which the earlier ones depend on.
  must_rewrite_ = must_rewrite_ || std::ranges::any_of(manifest.chunks, [&](const Chunk& chunk) {
                    return chunk.compactable && !log.compacted && (log.tiered || missing_.contains(chunk.first)) &&
                           IsLocal(chunk, log);
                  });
  if (must_rewrite_) {
    if (std::optional<Upload> rewrite = Rewrite(manifest, log)) return *std::move(rewrite);
    if (must_rewrite_) return Idle{now + std::chrono::seconds(1)};  // until the compaction pass has ended
  }
  // A tiered log is freed from its start, and each change takes some of the space that a full disk has in reserve.
  if (log.tiered && log.disk_full) {
    if (std::optional<Upload> repair = Repair(manifest, log)) return *std::move(repair);
  }
  const bool pending = !marks_.empty();
  std::optional<Instant> wake;
  if (pending && manifest.chunks.size() < kChunksMax) {
    // A coordinator deletes its log's prefix after it has written its state again, which a restore then needs.
    const bool renewed = log.compacted && log.start > manifest.start;
    const Instant deadline = marks_.front().time + options_.max_delay;
    if (urgent_ || renewed || HasEnough() || deadline <= now) return Append(manifest, log);
    wake = deadline;
  } else if (log.start > manifest.start) {
    const Position end = !pending && log.start > manifest.end.offset ? log.applied : manifest.end;
    const Offset start = std::min(log.start, end.offset);
    return Trim{{manifest.version, start, end, std::nullopt}};
  }
  if (std::optional<Upload> repair = Repair(manifest, log)) return *std::move(repair);
  if (std::optional<Upload> rewrite = Rewrite(manifest, log)) return *std::move(rewrite);
  if (const auto chunks = NextMerge(manifest, log, now); !chunks.empty()) return Merge{{chunks.begin(), chunks.end()}};
  return Idle{wake};
}

// No merge joins the tier with local chunks, because the result could not be repaired from the log.
std::span<const Chunk> UploadPlanner::NextMerge(const Manifest& manifest, const LeaderLog& log, Instant now) const {
  if (const auto missing = missing_.lower_bound(salvage_from_); missing != missing_.end()) {
    if (const Chunk* const chunk = manifest.FindByIndex(*missing); !IsLocal(*chunk, log)) return {chunk, 1};
  }
  if (!missing_.empty() || log.disk_full) return {};
  const auto end = manifest.chunks.end();
  const auto begin =
      std::ranges::lower_bound(manifest.chunks, now < merge_retry_ ? merge_failed_at_ : LogIndex{}, {}, &Chunk::first);
  const auto local = std::ranges::lower_bound(begin, end, log.local.first_index, {}, &Chunk::last);
  const std::span<const Chunk> run = ChooseMerge({begin, local}, log.tier_merges, options_.merged_chunks_min);
  return run.empty() ? ChooseMerge({local, end}, log.local_merges, options_.merged_chunks_min) : run;
}

void UploadPlanner::OnMergeFailed(const Chunk& last, Instant now) {
  salvage_from_ = last.last + 1;
  merge_failed_at_ = last.first;
  merge_retry_ = now + options_.check_interval;
  sweeps_.Request(now);
}

Upload UploadPlanner::Append(const Manifest& manifest, const LeaderLog& log) {
  mark_next_ = true;
  Upload upload = UploadOf(manifest.end.index + 1, log.applied.index, manifest, log);
  upload.enough_bytes = options_.chunk_bytes;
  upload.enough_entries = log.tiered ? 0 : options_.chunk_entries;
  upload.max_bytes = kGrowthMax * options_.chunk_bytes;
  return upload;
}

// The compacted copy of a chunk may lack a tombstone whose key an earlier chunk still has. Rewrite replaces those too.
std::optional<Upload> UploadPlanner::Repair(const Manifest& manifest, const LeaderLog& log) const {
  if (log.compacted || rewriting()) return std::nullopt;
  const auto needs_repair = [&](const Chunk& chunk) {
    return (missing_.contains(chunk.first) || (log.tiered && !chunk.verified)) && IsLocal(chunk, log);
  };
  const auto first = std::ranges::find_if(manifest.chunks, needs_repair);
  if (first == manifest.chunks.end()) return std::nullopt;
  // A small chunk frees less of a full disk than its change takes. Otherwise chunks stay apart, for retention.
  auto end = first + 1;
  for (uint64_t bytes = first->log_bytes; log.disk_full && bytes < options_.chunk_bytes; bytes += (end++)->log_bytes) {
    if (end == manifest.chunks.end() || !needs_repair(*end)) break;
  }
  return UploadOf(first->first, std::prev(end)->last, manifest, log);
}

// Replaces all chunks, oldest first, so that the archive has no old value without the record that superseded it.
std::optional<Upload> UploadPlanner::Rewrite(const Manifest& manifest, const LeaderLog& log) {
  if (!rewrite_from_) {
    if (!(log.compacted || must_rewrite_) || log.compacting) return std::nullopt;
    const bool bloated =
        !log.keeps_chunks && LocalChunkBytes(manifest, log) > 2 * log.local.bytes + options_.chunk_bytes / 4;
    const auto repairable = [&](LogIndex first) { return IsLocal(*manifest.FindByIndex(first), log); };
    if (!must_rewrite_ && !bloated && std::ranges::none_of(missing_, repairable)) return std::nullopt;
    rewrite_from_ = LogIndex{};
  }
  std::optional<Upload> upload;
  for (const Chunk& chunk : manifest.chunks) {
    if (chunk.first < *rewrite_from_ || !IsLocal(chunk, log)) continue;
    if (!upload) upload = UploadOf(chunk.first, manifest.end.index, manifest, log);
    upload->boundaries.push_back(chunk.last);
  }
  if (upload) upload->enough_bytes = options_.chunk_bytes;
  if (upload) return upload;
  rewrite_from_.reset();
  must_rewrite_ = false;
  wrote_all_ = true;
  return std::nullopt;
}

// Compaction does not pass the archive's end under this leader, so one rewrite serves all its later appends.
bool UploadPlanner::OnCompactedChunk(const Chunk& chunk, const Manifest& manifest, const LeaderLog& log) {
  const bool safe = chunk.first > manifest.end.index ? wrote_all_ : rewriting();
  const auto precedes = [&](const Chunk& other) { return other.last < chunk.first && IsLocal(other, log); };
  if (safe || std::ranges::none_of(manifest.chunks, precedes) || CHRONIK_MUTANT(archive_misses_tombstones)) return true;
  must_rewrite_ = true;
  return false;
}

void UploadPlanner::CheckSoon(Instant now) {
  if (missing_.empty()) check_at_ = now;
}

void UploadPlanner::OnDamaged(const Chunk& chunk, const Manifest& manifest, const LeaderLog& log) {
  const Chunk* const current = manifest.FindByIndex(chunk.first);
  if (current == nullptr || current->nonce != chunk.nonce) return;
  if (!IsLocal(chunk, log)) {
    // Every merge that includes the chunk would fail again, so this leader merges only later ones.
    const bool behind_other_damage = std::exchange(merge_retry_, Instant::max()) == Instant::max();
    merge_failed_at_ = behind_other_damage ? std::max(merge_failed_at_, chunk.first) : chunk.first;
    return;
  }
  damaged_.insert(chunk.first);
  missing_.insert(chunk.first);
}

void UploadPlanner::OnCommitted(const Change& change, size_t chunks_before, const Manifest& manifest, Instant now) {
  backoff_.OnSuccess();
  unpublished_ = true;
  outdated_ = false;
  if (manifest.chunks.size() < chunks_before + (change.chunk ? 1 : 0)) sweeps_.Request(now);
  const bool appended = std::exchange(end_, manifest.end.index) < manifest.end.index;
  if (!change.chunk) return;
  const Chunk& chunk = *change.chunk;
  if (!appended) {
    missing_.erase(missing_.lower_bound(chunk.first), missing_.upper_bound(chunk.last));
    damaged_.erase(damaged_.lower_bound(chunk.first), damaged_.upper_bound(chunk.last));
    if (rewrite_from_) rewrite_from_ = chunk.last + 1;
    return;
  }
  pending_bytes_ -= std::min(pending_bytes_, chunk.log_bytes);
  pending_entries_ -= std::min(pending_entries_, chunk.last - chunk.first + 1);
  urgent_ = urgent_ && chunk.log_bytes >= options_.chunk_bytes;  // a full chunk may have left some behind
  const auto later = std::ranges::upper_bound(marks_, chunk.next_offset, {}, &Mark::offset);
  if (later != marks_.begin()) marks_.erase(marks_.begin(), std::prev(later));
}

void UploadPlanner::OnPublished() {
  backoff_.OnSuccess();
  unpublished_ = false;
}

void UploadPlanner::OnSwept(const Sweep& sweep, bool deletes, Instant begun) {
  forked_ = !sweep.foreign_manifest.empty() || sweep.other_sink;
  surveyed_ = !forked_;
  unpublished_ = sweep.unpublished;
  outdated_ = sweep.outdated;
  missing_ = {sweep.missing.begin(), sweep.missing.end()};
  missing_.insert(damaged_.begin(), damaged_.end());
  salvage_from_ = sweep.first_unnamed;
  check_at_ = begun + std::max(options_.check_interval, kRestPerCheck * sweep.took);
  if (sweeps_.due() && *sweeps_.due() <= begun) sweeps_.OnSwept(begun);
  const bool garbage_is_left = sweep.garbage.size() >= (deletes ? kGarbageMax : 1);
  if (forked_ || unpublished_ || outdated_ || !missing_.empty() || garbage_is_left)
    sweeps_.Request(begun + sweep.took);  // or slow sweeps would leave no time for repairs
}

// Uploads go on meanwhile: a bucket may refuse nothing but deletions.
void UploadPlanner::OnSweepFailed(Instant now) {
  if (!surveyed_) backoff_.OnFailure(now);
  check_at_ = now + kCheckAfterFailure;
  sweeps_.OnSwept(now);
  sweeps_.Request(now);
}

void UploadPlanner::OnFailed(Instant now) {
  backoff_.OnFailure(now);
  sweeps_.Request(now);
  rewrite_from_.reset();
}

}  // namespace chronik::archive
