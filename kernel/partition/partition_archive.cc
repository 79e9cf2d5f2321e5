// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/partition_archive.h"

#include <algorithm>
#include <format>
#include <utility>

#include "kernel/archive/horizon.h"
#include "kernel/base/mutation.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/partition/archived_state_loader.h"
#include "kernel/partition/archiver.h"

namespace chronik::partition {
namespace {

constexpr std::chrono::seconds kBootstrapPatience{5};
// A failure is held back so long, or clients would retry in a tight loop.
constexpr std::chrono::milliseconds kFailurePause{200};

}  // namespace

Error ArchiveReadError(const Error& cause) {
  if (cause.code == ErrorCode::kShuttingDown) return cause;
  return {ErrorCode::kStorage, "the archive cannot be read: " + cause.message};
}

bool PartitionArchive::enabled() const { return shard_ != nullptr && shard_->enabled(); }

bool PartitionArchive::has_tier() const { return !RemoteChunks(context_.log_start_offset()).empty(); }

bool PartitionArchive::tier_unreadable() const {
  if (shard_ == nullptr) return has_tier();
  return tier_failure_ && context_.executor.Now() - tier_failure_->since > shard_->options().lease_interval * 3 / 2 &&
         has_tier();
}

void PartitionArchive::ProbeTier() {
  if (probed_ || closed_) return;
  const Offset start = context_.log_start_offset();
  const auto failed = RemoteChunks(tier_failure_ ? std::max(start, tier_failure_->offset) : Offset(INT64_MAX));
  probed_ = std::make_shared<archive::Chunk>(failed.empty() ? RemoteChunks(start).back() : failed.front());
  shard_->Find(context_.ref.group, *probed_, [this, weak = std::weak_ptr(probed_)](const Status& found) {
    if (weak.expired()) return;
    const Offset offset = std::exchange(probed_, nullptr)->base_offset;
    found.ok() ? tier_failure_.reset() : OnReadFailed(offset, found.error());
  });
}

void PartitionArchive::OnReadFailed(Offset offset, const Error& error) {
  if (!tier_failure_ && has_tier())
    tier_failure_ = std::make_unique<TierFailure>(TierFailure{offset, context_.executor.Now()});
  if (archiver_ && error.code == ErrorCode::kNotFound) archiver_->OnChunkNotFound();
}

bool PartitionArchive::tiered() const {
  const metadata::TopicSettings& settings = context_.settings;
  return enabled() && settings.tiered && !settings.tier_read_only && !settings.compact;
}

void PartitionArchive::OnApplied(const raft::EntryMeta& entry, const PartitionState::Changes& changes) {
  if (archiver_ && entry.kind == raft::EntryKind::kData) archiver_->OnBatch(entry);
  if (archiver_ && entry.kind == raft::EntryKind::kLogStart) archiver_->Wake();
  dropped_.insert(changes.dropped.begin(), changes.dropped.end());
}

void PartitionArchive::Wake() {
  if (closed_ || !enabled() || !replica_.is_ready()) return;
  if (!archiver_) archiver_ = std::make_shared<Archiver>(*shard_, context_, *this);
  archiver_->Wake();
}

void PartitionArchive::StopArchiving() {
  if (const auto archiver = std::exchange(archiver_, nullptr)) archiver->Stop();
}

uint64_t PartitionArchive::pending_bytes() const { return archiver_ ? archiver_->condition().pending_bytes : 0; }

bool PartitionArchive::published() const { return archiver_ && archiver_->published(); }

WallTime PartitionArchive::horizon() const {
  const bool kept = enabled() && replica_.store().cluster_version() >= archive::kHorizonVersion;
  return kept ? shard_->client().monitor().horizon() : WallTime::max();
}

bool PartitionArchive::horizon_is_late() const {
  return enabled() && archive::HorizonIsLate(horizon(), context_.AgreedNow(), shard_->options());
}

bool PartitionArchive::horizon_is_catching_up() const {
  return horizon_is_late() || (enabled() && horizon() <= shard_->client().monitor().horizon_late_until());
}

Status PartitionArchive::Flush() {
  if (!archiver_) return Error{ErrorCode::kStorage, "its leader does not archive"};
  if (archiver_->Flush()) return {};
  if (!shard_->access().uploads) return Error{ErrorCode::kStorage, "its leader lacks the lease on the archive"};
  const std::string error = archiver_->condition().error;
  return error.empty() ? Error{ErrorCode::kTimedOut, "its last records are not uploaded"}
                       : Error{ErrorCode::kStorage, error};
}

void PartitionArchive::Close() {
  closed_ = true;
  finding_.reset();
  answering_.reset();
  probed_.reset();
  StopArchiving();
  while (!reads_.empty())
    FinishRead(reads_.begin()->first, Error{ErrorCode::kShuttingDown, "this partition is closing"});
}

void PartitionArchive::FindInSink(LogIndex first, Callback<LogIndex> done) {
  if (CHRONIK_MUTANT(replica_trusts_the_uploader)) return done(first);
  if (finding_) return;
  finding_ = std::make_shared<Callback<LogIndex>>(std::move(done));
  const LogIndex local = std::max(replica_.first_index(), manifest_.chunks.front().first);
  // A sink that lacks the end of the tier is an old copy. New records would be stranded in it.
  const std::span<const archive::Chunk> tier = RemoteChunks(context_.log_start_offset());
  const bool doubted = !tier_found_ && !tier.empty() && tier.back().origin.empty();
  FindFrom(doubted ? std::min(tier.back().first, local) : local, first);
}

void PartitionArchive::FindFrom(LogIndex next, LogIndex end) {
  const archive::Chunk* const chunk = next < end ? manifest_.FindByIndex(next) : nullptr;
  if (chunk == nullptr) return (*std::exchange(finding_, nullptr))(next);
  shard_->Find(context_.ref.group, *chunk,
               [this, next, end, last = chunk->last, weak = std::weak_ptr(finding_)](const Status& found) {
                 if (weak.expired()) return;
                 tier_found_ = tier_found_ || found.ok();
                 if (found.ok()) return FindFrom(last + 1, end);
                 if (archiver_ && found.error().code == ErrorCode::kNotFound) archiver_->OnChunkNotFound();
                 FindFrom(next, next);
               });
}

void PartitionArchive::OnChunkQuery(ReplicaId from, const replica::ChunkQuery& query) {
  using Kind = replica::ChunkQuery::Kind;
  if (query.kind != Kind::kRequest) return archiver_ ? archiver_->OnChunkResponse(from, query) : void();
  const auto chunk = std::ranges::find(manifest_.chunks, query.nonce, &archive::Chunk::nonce);
  if (closed_ || !enabled() || answering_ || chunk == manifest_.chunks.end()) return;
  answering_ = std::make_shared<replica::ChunkQuery>(query);
  shard_->Check(context_.ref.group, *chunk, [this, from, weak = std::weak_ptr(answering_)](const Status& found) {
    if (weak.expired()) return;
    replica_.Send(from, replica::ChunkQuery{found.ok() ? Kind::kFound : Kind::kNotFound,
                                            std::exchange(answering_, nullptr)->nonce});
  });
}

void PartitionArchive::OnFetchEntries(ReplicaId from, const replica::FetchEntries& fetch) {
  const archive::Chunk* const chunk = manifest_.FindByIndex(fetch.first);
  if (chunk == nullptr || fetch.first >= replica_.first_index() || !has_tier()) return;
  ReadBlock(*chunk, {.index = fetch.first}, false, kBootstrapPatience, [this, from](const Result<Block>& block) {
    if (block.ok() && *block) replica_.Send(from, replica::FetchedEntries{**block});
  });
}

void PartitionArchive::OnLeavingDisk(LogIndex first) {
  if (!has_tier()) tier_failure_.reset();  // the records that could not be read have been deleted
  leaving_before_ = std::max(leaving_before_, manifest_.FindByIndex(first - 1)->next_offset);
}

std::span<const archive::Chunk> PartitionArchive::RemoteChunks(Offset from) const {
  return archive::RemoteChunks(manifest_, from, std::max(replica_.first_offset(), leaving_before_));
}

LogIndex PartitionArchive::last_compactable() const { return enabled() ? manifest_.end.index : LogIndex(UINT64_MAX); }
bool PartitionArchive::holds_compaction() const { return archiver_ && archiver_->rewriting(); }

// Verified chunks would serve a later tier as they are. So they hold tombstones also without a sink, where no mark
// can be set.
bool PartitionArchive::holds_tombstones() const {
  const bool unmarked = !manifest_.chunks.empty() && !manifest_.chunks.back().compactable;
  return has_tier() || (unmarked && (enabled() || std::ranges::any_of(manifest_.chunks, &archive::Chunk::verified)));
}

bool PartitionArchive::CanStandInForLog() const {
  return enabled() && replica_.raft() != nullptr && replica_.raft()->last_index() == LogIndex{} &&
         !metadata::IsInternalTopic(context_.topic) && !metadata::IsCopied(context_.settings.link);
}

void PartitionArchive::LoadState(Callback<Result<PartitionState>> done) const {
  // The seal of a promoted topic may be in a chunk that is not read, and the source's producer ids may be in use here.
  auto seal = [promoted = context_.settings.link != metadata::LinkPhase::kNone,
               done = std::move(done)](Result<PartitionState> state) mutable {
    if (promoted && state.ok() && state->producers().transactions().open() == 0)
      state->mutable_producers() = state->producers().OnlyAbortedBefore(state->manifest().end.offset);
    done(std::move(state));
  };
  std::make_shared<ArchivedStateLoader>(*shard_, context_.ref.group, std::move(seal))->Start();
}

bool PartitionArchive::stalled() const { return enabled() && shard_->client().Stall(); }

Duration PartitionArchive::PatienceFor(const SinkWait& wait) const {
  const bool troubled = !enabled() || stalled() || shard_->reader().failure();
  return troubled && wait.delays_records ? Duration(0) : std::max(Duration(0), wait.until - context_.executor.Now());
}

void PartitionArchive::ReadBlock(const archive::Chunk& chunk, const archive::BlockQuery& query, bool sequential,
                                 Duration patience, Callback<Result<Block>> done) {
  if (closed_) return done(Error{ErrorCode::kShuttingDown, "this partition is closing"});
  const uint64_t id = ++last_read_;
  const auto read = reads_[id] = std::make_shared<PendingRead>(context_.executor, std::move(done));
  const auto fail_after = [this, id, deadline = context_.executor.Now() + patience](
                              PendingRead& pending, Duration delay, const Error& error) {
    delay = std::clamp(deadline - context_.executor.Now(), Duration(0), delay);
    pending.timer.Start(delay, [this, id, error] { FinishRead(id, error); });
  };
  if (!enabled())
    return fail_after(*read, kFailurePause, {ErrorCode::kStorage, "this broker has no plugins.snapshot_sink.plugin"});
  fail_after(*read, patience, {ErrorCode::kTimedOut, "the snapshot sink has not answered in time"});
  const GroupId group = context_.ref.group;
  sink::ChunkReader::Request request{shard_->Locate(group, chunk), query, sequential};
  if (sequential) request.following = sink::LocateAhead(shard_->cluster_id(), group, RemoteChunks(chunk.next_offset));
  shard_->Read(std::move(request), [this, id, fail_after, query, first = chunk.first, offset = chunk.base_offset,
                                    weak = std::weak_ptr(read)](Result<Block> block) {
    const auto pending = weak.lock();
    if (!pending) return;
    if (block.ok()) return FinishRead(id, std::move(block));
    OnReadFailed(offset, block.error());
    if (archiver_ && block.error().code == ErrorCode::kCorrupt) archiver_->CheckBlock(first, query);
    fail_after(*pending, kFailurePause, {ErrorCode::kStorage, block.error().message});
  });
}

void PartitionArchive::FinishRead(uint64_t id, Result<Block> block) {
  const std::shared_ptr<PendingRead> read = std::move(reads_.extract(id).mapped());
  read->timer.Cancel();
  read->done(std::move(block));
}

// A compacted partition is served by its leader alone. Old values from the archive, followed by a log that has lost
// their tombstones, would bring deleted keys back.
std::optional<replica::ArchivedEntries> PartitionArchive::FindArchived(LogIndex index) {
  const archive::Chunk* const chunk = manifest_.FindByIndex(index);
  if (chunk == nullptr || !archiver_ || context_.settings.compact || manifest_.HasCompactableFrom(index))
    return std::nullopt;
  archiver_->OnBootstrap();
  WireWriter location;
  archive::PutChunk(location, *chunk);
  return replica::ArchivedEntries{Bytes::Copy(location.bytes()),
                                  {chunk->last, chunk->last_term},
                                  chunk->log_bytes / (chunk->last - chunk->first + 1)};
}

void PartitionArchive::OnArchiveUnreadable(LogIndex index) {
  if (archiver_) archiver_->CheckBlock(index, {.index = index});
}

void PartitionArchive::ReadArchived(ByteView location, LogIndex from, Callback<Result<std::vector<log::Entry>>> done) {
  WireReader in(location);
  const archive::Chunk chunk = archive::TakeChunk(in);
  if (!in.done() || from < chunk.first || from > chunk.last)
    return done(Error{ErrorCode::kCorrupt, std::format("the leader names no chunk with entry {}", from.value)});
  auto take = [this, from, done = std::move(done)](const Result<Block>& block) mutable {
    if (!block.ok() && enabled() && !closed_) shard_->client().monitor().bootstrap_fallbacks.Increment();
    if (!block.ok()) return done(block.error());
    const auto first =
        std::ranges::lower_bound(**block, from, {}, [](const log::Entry& entry) { return entry.meta.index; });
    std::vector<log::Entry> entries(first, (*block)->end());
    for (const log::Entry& entry : entries) shard_->client().monitor().bootstrap_bytes.Add(entry.meta.bytes);
    done(std::move(entries));
  };
  ReadBlock(chunk, {.index = from}, true, kBootstrapPatience, std::move(take));
}

}  // namespace chronik::partition
