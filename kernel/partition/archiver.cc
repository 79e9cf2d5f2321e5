// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/archiver.h"

#include <algorithm>
#include <format>
#include <utility>

#include "kernel/archive/invariants.h"
#include "kernel/archive/receipt.h"
#include "kernel/base/invariant.h"
#include "kernel/base/log.h"
#include "kernel/metadata/topic_restore.h"
#include "kernel/partition/chunk_scan.h"
#include "kernel/partition/deleted_records.h"
#include "kernel/partition/log_start.h"

namespace chronik::partition {
namespace {

// Uploads that are this much later than twice max_delay count as a failure of the sink.
constexpr std::chrono::minutes kLagTolerance{1};
constexpr std::chrono::seconds kPollTimeout{2};
constexpr std::chrono::seconds kProbeRetry{10};

// A quiet partition turns to tails sooner: whole copies of its manifest would be most of what it uploads.
size_t WholeManifestChunks(const archive::Manifest& manifest, const archive::Options& options) {
  constexpr uint64_t kQuietChunkBytes = 4096;
  constexpr size_t kWholeWhileQuiet = 24;
  const bool quiet = !manifest.chunks.empty() && manifest.chunks.back().object_bytes < kQuietChunkBytes;
  return quiet ? std::min(options.whole_manifest_chunks, kWholeWhileQuiet) : options.whole_manifest_chunks;
}

bool IsCompacted(const log::Entry& entry) {
  if (entry.meta.kind != raft::EntryKind::kData) return entry.meta.is_gap();
  const auto batch = records::BatchView::Parse(entry.body);
  return batch.ok() && static_cast<uint32_t>(batch->record_count()) < entry.meta.offset_count;
}

// A gap may reach over the ends of an upload. Those are ends of chunks, so the manifest knows their offsets.
bool ShortenGaps(const archive::Manifest& manifest, LogIndex from, LogIndex last, std::vector<log::Entry>& entries) {
  for (log::Entry& entry : entries) {
    if (entry.meta.first_index() < from) {
      const archive::Chunk* const chunk = manifest.FindByIndex(from);
      if (from != (chunk != nullptr ? chunk->first : manifest.end.index + 1)) return false;
      entry.meta.BeginAt(from, chunk != nullptr ? chunk->base_offset : manifest.end.offset);
    }
    if (entry.meta.first_index() <= last && last < entry.meta.index) {
      const archive::Chunk* const chunk = manifest.FindByIndex(last);
      if (chunk == nullptr || chunk->last != last) return false;
      entry.meta.EndAt(last, chunk->next_offset);
    }
  }
  return true;
}

// A change of leader, retention that overtakes an upload, and a plugin's limit on open puts pass by themselves.
bool IsRoutine(const Error& error) {
  return error.code == ErrorCode::kNotLeader || error.code == ErrorCode::kOverloaded;
}

}  // namespace

Archiver::Archiver(ShardArchive& shard, const PartitionContext& context, const PartitionArchive& archive)
    : shard_(shard),
      client_(shard.client()),
      context_(context),
      archive_(archive),
      replica_(context.replica),
      group_(context.ref.group),
      term_(replica_.soft_state().term),
      elected_at_(replica_.applied().index),
      planner_(shard.options(), manifest(), DescribeLog(), Now()),
      timer_(client_.executor()),
      publisher_(manifest().version > 0 ? archive::ManifestKey(shard_.cluster_id(), group_, manifest()) : "") {}

const archive::Manifest& Archiver::manifest() const { return archive_.manifest(); }

archive::LeaderLog Archiver::DescribeLog() const {
  // Deleted records that await their backup are pending like any others.
  const Offset start = AwaitsBackup(context_, archive_) ? std::max(manifest().end.offset, replica_.first_offset())
                                                        : context_.log_start_offset();
  return {.local = {replica_.first_index(), replica_.first_offset(), replica_.log_bytes()},
          .applied = {replica_.applied().index, replica_.applied().term, replica_.high_watermark()},
          .start = start,
          .tiered = archive_.tiered(),
          .compacted = context_.settings.compact,
          .compacting = archive_.compacting(),
          .disk_full = replica_.disk_full(),
          .keeps_chunks = archive_.horizon_is_catching_up(),
          .local_merges = archive::MergeLimitsOf(context_.settings, shard_.options(), true),
          .tier_merges = archive::MergeLimitsOf(context_.settings, shard_.options(), false)};
}

void Archiver::Wake() {
  if (state_ == State::kIdle) timer_.Start(Duration(0), Guard([this] { Plan(); }));
}

void Archiver::OnBatch(const raft::EntryMeta& batch) {
  if (planner_.OnBatch(batch.base_offset, batch.bytes, Now())) Wake();
}

void Archiver::OnBootstrap() {
  if (planner_.OnBootstrap()) Wake();
}

void Archiver::OnChunkNotFound() {
  planner_.CheckSoon(Now());
  Wake();
}

void Archiver::CheckBlock(LogIndex index, const archive::BlockQuery& query) {
  const archive::Chunk* const chunk = manifest().FindByIndex(index);
  if (chunk != nullptr && !damaged_.contains(chunk->first)) Probe(*chunk, query);
}

void Archiver::Probe(const archive::Chunk& chunk, const archive::BlockQuery& query) {
  auto report = [this, chunk, query](const Result<sink::Block>& block) {
    if (block.ok()) return damaged_.erase(chunk.first) > 0 ? Wake() : void();
    if (block.error().code == ErrorCode::kNotFound) return OnChunkNotFound();
    if (block.error().code != ErrorCode::kCorrupt) return;
    const std::string message = std::format("the chunk from offset {} up to {} is damaged: {}", chunk.base_offset.value,
                                            chunk.next_offset.value, block.error().message);
    if (damaged_.try_emplace(chunk.first, Damage{chunk.nonce, query, message}).second) {
      CHRONIK_LOG(kWarn) << context_.name() << ": " << message;
      damage_timer_.Start(kProbeRetry, [this] { ProbeDamage(); });
    }
    planner_.OnDamaged(chunk, manifest(), DescribeLog());
    Wake();
  };
  shard_.Read({shard_.Locate(group_, chunk), query, false}, Guard(report));
}

// Only the oldest damage is read, because health shows only that.
void Archiver::ProbeDamage() {
  ForgetRemovedDamage();
  if (damaged_.empty()) return Wake();
  damage_timer_.Start(kProbeRetry, [this] { ProbeDamage(); });
  const auto& [first, damage] = *damaged_.begin();
  Probe(*manifest().FindByIndex(first), damage.query);
}

void Archiver::ForgetRemovedDamage() {
  std::erase_if(damaged_, [this](const auto& damaged) {
    const archive::Chunk* const chunk = manifest().FindByIndex(damaged.first);
    return chunk == nullptr || chunk->nonce != damaged.second.nonce;
  });
}

bool Archiver::Flush() {
  planner_.Hurry(Now());
  Wake();
  return planner_.published() && planner_.missing_chunks() == 0 && manifest().end.offset == replica_.log_end_offset() &&
         manifest().start >= context_.log_start_offset();
}

void Archiver::Stop() {
  Cancel();
  timer_.Cancel();
  probe_timer_.Cancel();
  damage_timer_.Cancel();
  upload_.reset();
  prepared_.reset();
  shard_.SetListed(group_, nullptr);
  if (state_ == State::kRunning) shard_.turns().Release(1);
}

model::ArchiveCondition Archiver::condition() const {
  const Duration lag = planner_.pending_since() ? Now() - *planner_.pending_since() : Duration(0);
  const auto seconds = static_cast<uint64_t>(std::chrono::floor<std::chrono::seconds>(lag).count());
  std::string error = error_.empty() ? sweep_error_ : error_;
  if (!foreign_manifest_.empty()) {
    error = "not archiving: this data directory is a backup or a copy, or a copy of it has written " +
            foreign_manifest_ + "; see `chronikctl archive take-over`";
  } else if (other_sink_) {
    error = "not archiving: this node's sink lacks chunks that the other replicas find in theirs";
  } else if (planner_.missing_chunks() > 0) {
    error = std::format("the sink lacks {} of its chunks", planner_.missing_chunks());
  } else if (error.empty() && !damaged_.empty()) {
    error = damaged_.begin()->second.message;
  } else if (manifest().chunks.size() >= archive::kChunksMax) {
    error = std::format("it has {} chunks, which is the limit; lower its retention", archive::kChunksMax);
  } else if (error.empty() && !probe_error_.empty()) {
    error = "its oldest chunk cannot be read: " + probe_error_;
  } else if (error.empty() && lag > 2 * shard_.options().max_delay + kLagTolerance) {
    error = std::format("{}: records have waited for {} s",
                        shard_.access().uploads ? "the sink is too slow"
                                                : "this cluster lacks the lease (see `chronikctl archive take-over`)",
                        seconds);
  }
  return {seconds, planner_.pending_bytes(), error.empty() ? "" : context_.name() + ": " + error};
}

// A change of the access wakes the archiver.
archive::UploadPlanner::Job Archiver::NextJob() {
  if (!shard_.access().uploads || term_ < shard_.access().floor.For(group_)) return archive::UploadPlanner::Idle{};
  if (AwaitsBackup(context_, archive_)) planner_.Hurry(Now());
  return planner_.Next(manifest(), DescribeLog(), Now());
}

void Archiver::Plan() {
  ForgetRemovedDamage();
  if (const Term floor = shard_.access().floor.For(group_); term_ < floor) return replica_.Campaign(floor);
  const archive::UploadPlanner::Job job = NextJob();
  if (const auto* idle = std::get_if<archive::UploadPlanner::Idle>(&job)) return Rest(*idle);
  state_ = State::kQueued;
  shard_.SetListed(group_, this);
  // The turn comes inside another partition's call, so the job begins in a task of its own.
  shard_.turns().Acquire(1, [this, &turns = shard_.turns(), weak = weak_from_this()] {
    if (weak.expired() || cancelled()) return turns.Release(1);
    state_ = State::kRunning;
    timer_.Start(Duration(0), Guard([this] { OnTurn(); }));
  });
}

void Archiver::Rest(const archive::UploadPlanner::Idle& idle) {
  prepared_.reset();
  if (!planner_.backing_off(Now())) error_.clear();  // the job that failed is not needed any more
  shard_.SetListed(group_, condition() != model::ArchiveCondition{} || planner_.pending_since() ? this : nullptr);
  if (idle.until) timer_.Start(std::max(Duration(0), *idle.until - Now()), Guard([this] { Plan(); }));
}

// The job is planned again, because the wait for a turn may have been long.
void Archiver::OnTurn() {
  using Planner = archive::UploadPlanner;
  Planner::Job job = NextJob();
  if (auto* upload = std::get_if<archive::Upload>(&job)) return Upload(std::move(*upload));
  if (const auto* merge = std::get_if<Planner::Merge>(&job)) return Merge(merge->chunks);
  if (const auto* trim = std::get_if<Planner::Trim>(&job)) return Commit(trim->change);
  if (std::holds_alternative<Planner::Idle>(job)) return EndJob();
  if (const auto* sweep = std::get_if<Planner::SweepNow>(&job)) return Sweep(sweep->deletes);
  // A deposed leader would publish an old manifest.
  replica_.ReadBarrier(Guard([this](const Status& leads) {
    if (!leads.ok()) return Fail({ErrorCode::kNotLeader, leads.error().message});
    Publish();
  }));
}

void Archiver::Upload(archive::Upload upload) {
  std::shared_ptr<sink::ChunkUpload> job = std::move(prepared_);
  if (!job || job->plan().first != upload.first) {
    job = NewUploadFromLog(upload);
    read_compacted_ = false;
    log_starts_.clear();
  }
  std::erase_if(log_starts_, [&](const auto& moved) { return moved.first < upload.first; });
  Run(job, [this, start = upload.start](const Result<archive::Chunk>& chunk) {
    chunk.ok() ? OnUploaded(start, *chunk) : Fail(chunk.error());
  });
}

// With a backlog, the next chunk is sent while this one is read back. It becomes visible only once the planner has
// chosen it, so no sweep can take it for an orphan.
void Archiver::PrepareNext() {
  archive::Upload next = upload_->plan();
  const bool appends = next.first > manifest().end.index;
  next.first = upload_->next_index();
  next.last = replica_.applied().index;
  if (!appends || !next.read_back || !archive_.tiered() || next.first > next.last ||
      planner_.pending_bytes() < upload_->log_bytes() + shard_.options().chunk_bytes)
    return;
  if (const auto other = shard_.prepared_upload().lock(); other && !other->started()) return;
  prepared_ = NewUploadFromLog(next);
  shard_.prepared_upload() = prepared_;
  prepared_->Prepare();
}

// The entries come from the sink even if the log has them, because compaction may have changed them there.
void Archiver::Merge(const std::vector<archive::Chunk>& chunks) {
  const auto scan = std::make_shared<ChunkScan>(shard_, group_, chunks);
  auto read = [this, scan](LogIndex, log::ReadCallback done) {
    scan->Next(shard_.options().block_bytes / 2, std::move(done));
  };
  auto commit = [this, scan, first = chunks.front().first, last = chunks.back()](Result<archive::Chunk> merged) {
    if (!merged.ok()) {
      const LogIndex unread = std::max(first, scan->next_index());
      if (merged.error().code == ErrorCode::kCorrupt) CheckBlock(unread, {.index = unread});
      planner_.OnMergeFailed(last, Now());
      return EndJob();
    }
    merged->verified = last.verified;
    merged->compactable = last.compactable;
    Commit({manifest().version, manifest().start, manifest().end, *std::move(merged)});
  };
  Run(NewUpload(
          {.first = chunks.front().first, .last = chunks.back().last, .start = manifest().start, .read_back = true},
          shard_.NewNonce(group_) | (chunks.size() > 1 ? archive::kMergedNonceBits : 0), read),
      commit);
}

std::shared_ptr<sink::ChunkUpload> Archiver::NewUploadFromLog(const archive::Upload& upload) {
  return NewUpload(upload, shard_.NewNonce(group_), [this, last = upload.last](LogIndex from, log::ReadCallback done) {
    ReadEntries(from, last, std::move(done));
  });
}

std::shared_ptr<sink::ChunkUpload> Archiver::NewUpload(archive::Upload upload, uint64_t nonce, ReadFunction read) {
  const archive::ChunkBuilder builder(shard_.options().codec, term_, nonce);
  archive::Chunk name = builder.chunk();
  name.first = upload.first;
  const auto confirm = [this](Callback<Status> confirmed) {
    PrepareNext();
    replica_.ReadBarrier([confirmed = std::move(confirmed)](const Status& leads) mutable {
      confirmed(leads.ok() ? leads : Error{ErrorCode::kNotLeader, leads.error().message});
    });
  };
  return std::make_shared<sink::ChunkUpload>(client_, shard_.memory(), shard_.Locate(group_, name).key,
                                             std::move(upload), builder,
                                             sink::ChunkUpload::Source{std::move(read), confirm});
}

void Archiver::Run(const std::shared_ptr<sink::ChunkUpload>& upload, Callback<Result<archive::Chunk>> done) {
  upload_ = upload;
  upload->Start(Guard([this, done = std::move(done)](const Result<archive::Chunk>& chunk) mutable {
    upload_.reset();
    done(chunk);
  }));
}

void Archiver::ReadEntries(LogIndex from, LogIndex last, log::ReadCallback done) {
  auto note = [this, from, last, done = std::move(done)](Result<std::vector<log::Entry>> entries) mutable {
    if (!entries.ok() && from < replica_.first_index())
      return done(Error{ErrorCode::kOverloaded, "retention has overtaken the upload"});
    if (entries.ok() && !ShortenGaps(manifest(), from, last, *entries))
      return done(Error{ErrorCode::kOverloaded, "compaction has overtaken the upload"});
    for (size_t i = 0; entries.ok() && i < entries->size(); ++i) {
      const log::Entry& entry = (*entries)[i];
      read_compacted_ = read_compacted_ || (entry.meta.index <= last && IsCompacted(entry));
      if (entry.meta.kind != raft::EntryKind::kLogStart || entry.meta.index > last) continue;
      if (const auto start = DecodeLogStart(entry.body); start.ok()) log_starts_.emplace_back(entry.meta.index, *start);
    }
    done(std::move(entries));
  };
  replica_.ReadEntries(from, shard_.options().block_bytes, Guard(std::move(note)));
}

// The archive's log start moves only with the entries that preceded the move, so a restore finds a state that existed.
void Archiver::OnUploaded(Offset start, archive::Chunk chunk) {
  chunk.compactable = context_.settings.compact;
  // Retention takes 0 for unknown.
  if (chunk.internal_bytes == 0 && chunk.log_bytes > 0) chunk.internal_bytes = 1;
  if (read_compacted_ && !planner_.OnCompactedChunk(chunk, manifest(), DescribeLog()))
    return Fail({ErrorCode::kOverloaded, "the earlier chunks have to be replaced first"});
  for (const auto& [index, offset] : log_starts_) {
    if (index <= chunk.last) start = std::max(start, offset);
  }
  Commit({manifest().version, start, {chunk.last, chunk.last_term, chunk.next_offset}, chunk});
}

// The backup precedes the change, so that no sweep finds the dropped chunks without it.
void Archiver::Commit(const archive::Change& change) {
  const Offset log_start = context_.log_start_offset();
  if (change.chunk) {
    if (const Status valid = archive::ValidateChange(manifest(), change, log_start); !valid.ok())
      return Fail(valid.error());
  }
  CHRONIK_CHECK(change.expected_version == manifest().version)
      << context_.name() << ": a change was planned for manifest " << change.expected_version;
  CHRONIK_CHECK(archive::KeepsReadableRecords(manifest(), change, log_start))
      << context_.name() << ": the archive would start at " << change.start << ", and the log starts at " << log_start;
  const archive::Backup backup = archive::BackupFor(manifest(), change);
  if (backup.chunks.empty() || !KeepsDeletedRecords(context_, archive_)) return Propose(change);
  client_.Store(
      archive::BackupKey(shard_.cluster_id(), group_, term_, manifest().version, backup, context_.AgreedNow()),
      archive::EncodeBackup(backup),
      Guard([this, change](const Status& stored) { stored.ok() ? Propose(change) : Fail(stored.error()); }));
}

// A proposal that fails has an unknown outcome only if the leadership ends, which stops this archiver. A sweep thus
// never runs while a change may still be committed.
void Archiver::Propose(const archive::Change& change) {
  replica::Proposal proposal;
  proposal.kind = raft::EntryKind::kArchive;
  proposal.body = archive::EncodeChange(change);
  auto on_committed = [this, change, chunks = manifest().chunks.size()](const Status& committed) {
    if (!committed.ok()) return;
    if (manifest().version == change.expected_version)
      return Fail({ErrorCode::kInternal, "a change does not fit the manifest"});
    if (change.chunk) client_.monitor().uploaded_chunks.Increment();
    if (change.chunk && change.chunk->verified && manifest().chunks.size() <= chunks)
      replacements_[replica_.applied().index] = change.chunk->nonce;
    publisher_.OnCommitted(change);
    planner_.OnCommitted(change, chunks, manifest(), Now());
    error_.clear();
    EndJob();
  };
  const auto proposed = replica_.Propose(std::move(proposal), replica::WaitFor::kCommitted, Guard(on_committed));
  if (!proposed.ok() && !cancelled()) Fail(proposed.error());
}

void Archiver::Publish() {
  const archive::ManifestPublisher::Copy copy =
      publisher_.Next(manifest(), archive::ManifestKey(shard_.cluster_id(), group_, manifest()),
                      WholeManifestChunks(manifest(), shard_.options()));
  // The copy replaces earlier ones, which are then deleted.
  CHRONIK_CHECK(copy.key.ends_with(archive::kTailSuffix) || archive::DecodeManifest(copy.bytes).ok())
      << copy.key << " could not be restored from";
  client_.Store(copy.key, copy.bytes, Guard([this, key = copy.key](const Status& stored) {
                  if (!stored.ok()) return Fail(stored.error());
                  planner_.OnPublished();
                  error_.clear();
                  if (auto replaced = publisher_.OnPublished(manifest(), key); !replaced.empty())
                    Remove(std::move(replaced));
                  EnsureReceipt();
                  EndJob();
                }));
}

// Uploads do not depend on the receipt, so a failure only waits for the next manifest or sweep. The listing comes first
// because a bucket may refuse to overwrite an object.
void Archiver::EnsureReceipt() {
  if (std::exchange(has_receipt_, true)) return;
  const std::string key = archive::ReceiptKey(shard_.cluster_id(), group_);
  const auto found = std::make_shared<bool>(false);
  auto store = [this, key, found](const Status& listed) {
    has_receipt_ = listed.ok() && (*found || shard_.access().uploads);
    if (!has_receipt_ || *found) return;
    client_.Store(key, Bytes::Copy(AsBytes(key)), Guard([this](const Status& stored) { has_receipt_ = stored.ok(); }));
  };
  client_.List(key, [found](const archive::Object&) { *found = true; }, Guard(std::move(store)));
}

// Only verified chunks can be in a member's tier, and their replacements are verified too.
archive::PartitionSweep::Leader Archiver::DescribeLeader() {
  archive::PartitionSweep::Leader leader{term_, context_.settings.compact, archive_.dropped(),
                                         replica_.applied().index};
  leader.manifest_base = publisher_.needed_base();
  leader.lists_origins = true;
  leader.lagging_end = elected_at_;
  const LogIndex replaced_at = replacements_.empty() ? elected_at_ : replacements_.rbegin()->first;
  for (const raft::PeerStatus& peer : replica_.raft()->peers()) {
    if (peer.match >= replaced_at) continue;
    leader.member_lags = std::ranges::any_of(manifest().chunks, &archive::Chunk::verified);
    leader.lagging_end = std::max(leader.lagging_end, peer.match);
  }
  if (!leader.member_lags) replacements_.clear();
  for (const auto& [index, nonce] : replacements_) {
    if (index > leader.lagging_end) leader.unknown_to_lagging.insert(nonce);
  }
  return leader;
}

// A deposed leader would take its successor's objects for those of another branch, so the barrier follows the listing.
void Archiver::Sweep(bool deletes) {
  const WallTime expired_until = DeletedRecordsExpiredUntil(context_, archive_);
  const auto listing = std::make_shared<Listing>(
      Listing{{shard_.cluster_id(), group_, manifest(), DescribeLeader()}, {shard_.cluster_id(), expired_until}});
  const auto on_confirmed = [this, listing, deletes, begun = Now()](const Status& leads) {
    if (!leads.ok()) return Fail({ErrorCode::kNotLeader, leads.error().message});
    archive::Sweep sweep = listing->sweep.Finish();
    if (const auto& expired = listing->backups.expired(); sweep.foreign_manifest.empty())
      sweep.garbage.insert(sweep.garbage.end(), expired.begin(), expired.end());
    AskOthers(std::move(sweep), deletes && shard_.access().deletes && client_.queued_removals() < archive::kGarbageMax,
              begun);
  };
  std::set<std::string> clusters = {shard_.cluster_id()};
  for (const archive::Chunk& chunk : manifest().chunks) {
    if (!chunk.origin.empty()) clusters.insert(chunk.origin);
    listing->named.insert(archive::ChunkKey(shard_.cluster_id(), group_, chunk));
  }
  List(std::move(clusters), listing, [this, on_confirmed](const Status& listed) {
    if (listed.ok()) return replica_.ReadBarrier(Guard(on_confirmed));
    OnSweepFailed({listed.error().code, "listing its objects: " + listed.error().message});
    EndJob();
  });
}

void Archiver::List(std::set<std::string> clusters, const std::shared_ptr<Listing>& listing, Callback<Status> done) {
  const std::string prefix = archive::PartitionPrefix(clusters.extract(clusters.begin()).value(), group_);
  client_.List(
      prefix, [listing](const archive::Object& object) { listing->Add(object); },
      Guard([this, clusters, listing, done = std::move(done)](const Status& listed) mutable {
        listed.ok() && !clusters.empty() ? List(clusters, listing, std::move(done)) : done(listed);
      }));
}

// In a sink that the others do not share, a replacement would take the place of a chunk that they depend on.
void Archiver::AskOthers(archive::Sweep sweep, bool deletes, Instant begun) {
  if (sweep.missing.empty() || replica_.Alone()) return OnSwept(std::move(sweep), deletes, begun);
  const uint64_t nonce = manifest().FindByIndex(sweep.missing.front())->nonce;
  poll_ = std::make_unique<Poll>(Poll{std::move(sweep), deletes, begun, nonce, {}});
  for (const ReplicaId other : replica_.Others()) replica_.Send(other, replica::ChunkQuery{.nonce = nonce});
  timer_.Start(kPollTimeout, Guard([this] { EndPoll(); }));
}

void Archiver::OnChunkResponse(ReplicaId from, const replica::ChunkQuery& response) {
  if (!poll_ || poll_->nonce != response.nonce) return;
  poll_->found[from] = response.kind == replica::ChunkQuery::Kind::kFound;
  if (poll_->found.size() == replica_.Others().size()) timer_.Start(Duration(0), Guard([this] { EndPoll(); }));
}

void Archiver::EndPoll() {
  const std::unique_ptr<Poll> poll = std::move(poll_);
  const auto finders = std::ranges::count_if(poll->found, [](const auto& response) { return response.second; });
  if (2 * finders > std::ssize(poll->found)) poll->sweep = {.other_sink = true};
  OnSwept(std::move(poll->sweep), poll->deletes, poll->begun);
}

void Archiver::OnSwept(archive::Sweep sweep, bool deletes, Instant begun) {
  const bool stays_missing = planner_.missing_chunks() > 0 && archive_.has_tier();
  sweep.took = Now() - begun;
  planner_.OnSwept(sweep, deletes, begun);
  foreign_manifest_ = sweep.foreign_manifest;
  other_sink_ = sweep.other_sink;
  if (sweep.unpublished) {
    publisher_.OnLost();
    has_receipt_ = false;
  }
  if (planner_.published() && manifest().version > 0) EnsureReceipt();
  if (std::exchange(set_aside_, sweep.set_aside.size()) < sweep.set_aside.size()) {
    CHRONIK_LOG(kWarn) << context_.name() << ": " << set_aside_
                       << " chunks of another branch of its history are kept; see `chronikctl archive set-aside`";
  }
  if (sweep.garbage.empty()) sweep_error_.clear();
  if (deletes) Remove(std::move(sweep.garbage));
  ProbeOldestChunk();
  EndJob();
  // Another replica may still have the records, and uploads them when it leads.
  if (stays_missing && deletes &&
      std::ranges::any_of(sweep.missing, [this](LogIndex first) { return first < replica_.first_index(); }))
    replica_.HandOver();
}

// A listing also shows objects that are in cold storage, or whose key is disabled. Both meet the oldest chunk first.
void Archiver::ProbeOldestChunk() {
  auto report = [this](const Status& read) {
    const bool unreadable = !read.ok() && read.error().code != ErrorCode::kNotFound && !IsRoutine(read.error());
    if (unreadable) probe_timer_.Start(kProbeRetry, [this] { ProbeOldestChunk(); });
    if (std::exchange(probe_error_, unreadable ? read.error().message : "").empty() == unreadable) Wake();
  };
  manifest().chunks.empty() ? report({}) : shard_.Check(group_, manifest().chunks.front(), Guard(report));
}

// No later change names these objects, so uploads go on meanwhile.
void Archiver::Remove(std::vector<std::string> keys) {
  const std::string own_prefix = archive::ClusterPrefix(shard_.cluster_id());
  const std::string base = publisher_.needed_base();
  for (const std::string& key : keys) {
    CHRONIK_CHECK(key.starts_with(own_prefix)) << key << " belongs to another cluster";
    CHRONIK_CHECK(key != base && !archive::IsNamed(manifest(), shard_.cluster_id(), group_, key))
        << key << " is in use";
  }
  client_.Remove(std::move(keys), Guard([this](const Status& removed) {
                   if (removed.ok()) return sweep_error_.clear();
                   OnSweepFailed({removed.error().code, "deleting unused objects: " + removed.error().message});
                   Wake();
                 }));
}

void Archiver::OnSweepFailed(const Error& error) {
  planner_.OnSweepFailed(Now());
  sweep_error_ = error.message;
}

void Archiver::Fail(const Error& error) {
  planner_.OnFailed(Now());
  if (!IsRoutine(error)) error_ = error.message;
  EndJob();
}

void Archiver::EndJob() {
  state_ = State::kIdle;
  shard_.turns().Release(1);
  Wake();
}

}  // namespace chronik::partition
