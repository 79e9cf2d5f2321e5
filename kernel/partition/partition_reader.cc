// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/partition_reader.h"

#include <algorithm>
#include <format>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "kernel/base/detach.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/partition/timestamp_search.h"
#include "kernel/records/unmarked.h"

namespace chronik::partition {
namespace {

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
  const ByteChain shared = std::exchange(read.batches, {});
  for (const Bytes& batch : shared.parts()) read.batches.Append(Bytes::Copy(batch.view()));
  return read;
}

// A copy has no epoch before the first batch from its source, as while a failback fills it from the local disk. Its
// consumers must wait for their offsets instead of resetting them.
bool IsBeingFilled(const PartitionContext& partition) {
  return IsCopied(partition.settings.link) && partition.state.copy().value_or(link::CopyState()).epoch < 0;
}

// A coordinator deletes only what its snapshot has replaced. To a reader that is compaction, which resets nobody: it
// continues with the snapshot. Nor is a reader reset that has read all deleted records, and stands at their marker.
Offset FirstToRead(const PartitionContext& partition, Offset wanted) {
  const Offset start = partition.log_start_offset();
  if (wanted >= start || wanted < Offset(0)) return wanted;
  const bool lacks_only_a_marker = wanted + 1 == start && partition.retention.hidden.IsKnownMarker(wanted);
  return lacks_only_a_marker || metadata::IsInternalTopic(partition.topic) ? start : wanted;
}

// A client that a follower turns away asks the leader before it resets its position.
void ReportOverrun(const PartitionContext& partition, Offset wanted) {
  const Offset start = partition.log_start_offset();
  if (wanted >= start || wanted < Offset(0) || !partition.replica.is_ready()) return;
  partition.events.OnOverrun({partition.ref.topic, partition.ref.partition.value, wanted, start,
                              partition.retention.hidden.RecordsIn(wanted, start)});
}

}  // namespace

Status PartitionReader::CheckEpoch(int32_t current_leader_epoch) const {
  if (current_leader_epoch < 0) return {};
  const auto term = static_cast<int32_t>(replica_.soft_state().term.value);
  if (current_leader_epoch < term)
    return Error{ErrorCode::kFencedLeaderEpoch, std::format("the leader epoch is {}", term)};
  if (current_leader_epoch > term)
    return Error{ErrorCode::kUnknownLeaderEpoch, std::format("the leader epoch is {}", term)};
  return {};
}

// One that hears from a leader is behind it by a round trip; one that does not may be behind by any time.
bool PartitionReader::FollowsALeader() const {
  const raft::SoftState state = replica_.soft_state();
  return state.role == raft::Role::kFollower && state.leader != ReplicaId{} && replica_.raft() != nullptr &&
         !replica_.failed();
}

Status PartitionReader::CheckReadable(int32_t current_leader_epoch, bool as_follower) const {
  if (replica_.closing()) return Error{ErrorCode::kShuttingDown, "this partition is closing"};
  if (!replica_.is_ready()) {
    // Committed data can still be read while the disk refuses writes, also when the replica starts over, as it does
    // then again and again.
    const bool only = replica_.writes_refused() && replica_.Alone() && replica_.raft() != nullptr &&
                      replica_.applied().index >= replica_.raft()->commit_index();
    if (only) return CheckEpoch(current_leader_epoch);
    const Status writable = replica_.writable();
    const ErrorCode code = writable.ok() ? ErrorCode::kNotLeader : writable.error().code;
    if (code == ErrorCode::kNotLeader) {
      if (FollowsALeader()) CHRONIK_RETURN_IF_ERROR(CheckEpoch(current_leader_epoch));
      return as_follower && FollowsALeader() ? Status() : replicas_.WhyNotServing();
    }
    if (!replica_.writes_refused()) return writable;
    return Error{ErrorCode::kNotLeader, "this broker's log store takes no writes, another may lead by now"};
  }
  return CheckEpoch(current_leader_epoch);
}

// Kafka's LeaderEpochFileCache.endOffsetFor: the end of the largest known epoch that is not above the one asked for.
model::EpochEnd PartitionReader::EndOfEpoch(int32_t epoch) const {
  const auto& terms = replica_.term_table();
  if (epoch < 0 || static_cast<uint64_t>(epoch) > replica_.soft_state().term.value) return {};
  // Everything was deleted: what is known is who wrote the last of it.
  if (terms.empty())
    return {std::min(epoch, static_cast<int32_t>(replica_.log_begin().term.value)), replica_.log_end_offset()};
  const auto next = std::find_if(terms.begin(), terms.end(),
                                 [&](const raft::TermStart& t) { return t.term.value > static_cast<uint64_t>(epoch); });
  if (next == terms.begin()) return {epoch, next->first_offset};
  const auto known = static_cast<int32_t>(std::prev(next)->term.value);
  return {known, next == terms.end() ? replica_.log_end_offset() : next->first_offset};
}

// The epoch in which the record at `offset` was written, or will be.
int32_t PartitionReader::EpochAt(Offset offset) const {
  int32_t epoch = replicas_.leader().epoch;
  // A chunk may span several terms. Clients accept the first, because EndOfEpoch gives all of them the same end.
  if (const auto chunks = archive_.RemoteChunks(offset); !chunks.empty())
    epoch = static_cast<int32_t>(chunks.front().first_term.value);
  for (const raft::TermStart& term : replica_.term_table()) {
    if (term.first_offset <= offset) epoch = static_cast<int32_t>(term.term.value);
  }
  return epoch;
}

Error PartitionReader::OutOfRange(Offset offset) const {
  return {ErrorCode::kOffsetOutOfRange,
          std::format("offset {} is outside of [{}, {}]", offset.value, context_.log_start_offset().value,
                      replica_.log_end_offset().value)};
}

bool PartitionReader::Fetch(model::FetchItem item, replica::DataLimit limit, model::FetchOutcome& out) {
  out.leader = replicas_.leader();
  out.log_start_offset = context_.log_start_offset();
  if (Status readable =
          CheckReadable(item.current_leader_epoch, (follower_reads_ || replicas_.stretched()) && !item.leader_only);
      !readable.ok()) {
    out.error = readable.error();
    return true;
  }
  out.high_watermark = replica_.high_watermark();
  out.last_stable_offset = context_.last_stable_offset();
  if (item.last_fetched_epoch >= 0) {
    const model::EpochEnd end = EndOfEpoch(item.last_fetched_epoch);
    if (end.epoch < item.last_fetched_epoch || end.end_offset < item.offset) {
      if (end.epoch < 0) {
        // A follower may not have heard of that epoch yet.
        out.error = Error{replica_.is_ready() ? ErrorCode::kOffsetOutOfRange : ErrorCode::kUnknownLeaderEpoch,
                          std::format("the log has no leader epoch {}", item.last_fetched_epoch)};
      } else {
        out.diverging = end;
      }
      return true;
    }
  }
  item.offset = FirstToRead(context_, item.offset);
  if (item.offset > replica_.log_end_offset() && item.offset <= out.high_watermark) {
    out.error = Error{ErrorCode::kOffsetNotAvailable, "this replica has a snapshot, and its log is still being filled"};
    return true;
  }
  if (item.offset > replica_.log_end_offset() && IsBeingFilled(context_)) {
    out.error = Error{ErrorCode::kOffsetNotAvailable, "this partition is still being filled"};
    return true;
  }
  if (item.offset < context_.log_start_offset() || item.offset > replica_.log_end_offset()) {
    out.error = OutOfRange(item.offset);
    ReportOverrun(context_, item.offset);
    return item.offset < context_.log_start_offset() || !replica_.writable().ok();
  }
  limit.before = EndFor(item.read_committed);
  if (item.offset >= limit.before) return true;
  limit.max_bytes = std::min<uint64_t>(item.max_bytes, limit.max_bytes);
  if (limit.max_bytes == 0 && !limit.at_least_one) {
    out.more = true;
    return true;
  }
  if (item.offset < replica_.first_offset()) return false;
  auto cached = replica_.ReadCached(item.offset, limit);
  if (!cached) return false;
  FillIn(item, limit.before, *std::move(cached), out);
  return true;
}

void PartitionReader::FillIn(const model::FetchItem& item, Offset end, replica::DataRead read,
                             model::FetchOutcome& out) const {
  out.records = std::move(read.batches);
  if (replica_.is_ready()) context_.client_bytes += out.records.size();
  context_.fetched_bytes += out.records.size();
  context_.traffic().fetched_bytes += out.records.size();
  out.more = read.next < end;
  if (item.read_committed) out.aborted = context_.state.producers().transactions().Aborted(item.offset, read.next);
  if (read.has_gaps) records::DropUnmarked(out.records, read.next, out.aborted);
}

// Consumers begin anew at this error. A leader that was deposed and does not know it misses what its successor has, so
// it says only once it is proven to lead that an offset is above the end.
void PartitionReader::FetchCold(model::FetchItem item, replica::DataLimit limit, SinkWait wait, model::FetchOutcome out,
                                Callback<model::FetchOutcome> done) {
  if (out.error) {
    return replica_.ReadBarrier([out = std::move(out), done = std::move(done)](const Status& leads) mutable {
      if (!leads.ok()) out.error = Error{ErrorCode::kNotLeader, "this broker was deposed"};
      done(std::move(out));
    });
  }
  item.offset = FirstToRead(context_, item.offset);
  limit.max_bytes = std::min<uint64_t>(item.max_bytes, limit.max_bytes);
  limit.before = item.read_committed ? out.last_stable_offset : out.high_watermark;
  const Offset known_from = std::max(item.offset, context_.state.producers().transactions().trimmed_before());
  ReadBatches(
      item.offset, limit, wait,
      [this, item, known_from, end = limit.before, out = std::move(out),
       done = std::move(done)](Result<replica::DataRead> read) mutable {
        if (item.offset < FirstToRead(context_, item.offset)) {
          out.more = true;  // a coordinator's snapshot has overtaken the read
        } else if (item.offset < context_.log_start_offset()) {
          // Deleted meanwhile, and with it the knowledge of which transactions there were aborted.
          ReportOverrun(context_, item.offset);
          out.log_start_offset = context_.log_start_offset();
          out.error = OutOfRange(item.offset);
        } else if (item.read_committed && known_from < context_.state.producers().transactions().trimmed_before()) {
          out.more = true;  // compaction has overtaken the read, which may still have aborted records
        } else if (read.ok()) {
          FillIn(item, end, *std::move(read), out);
        } else {
          out.error = read.error();
        }
        done(std::move(out));
      });
}

// Local retention may take the records away while they are read.
void PartitionReader::ReadBatches(Offset from, replica::DataLimit limit, SinkWait wait,
                                  Callback<Result<replica::DataRead>> done) {
  if (from < replica_.first_offset()) return ReadArchivedBatches(from, limit, wait, std::move(done));
  replica_.ReadCold(from, limit,
                    [this, from, limit, wait, done = std::move(done)](Result<replica::DataRead> read) mutable {
                      if (read.ok() || archive_.RemoteChunks(from).empty()) return done(std::move(read));
                      ReadArchivedBatches(from, limit, wait, std::move(done));
                    });
}

void PartitionReader::ReadArchivedBatches(Offset from, replica::DataLimit limit, SinkWait wait,
                                          Callback<Result<replica::DataRead>> done) {
  const std::span<const archive::Chunk> chunks = archive_.RemoteChunks(from);
  if (chunks.empty()) return done(OutOfRange(from));
  archive_.ReadBlock(chunks.front(), {.offset = from}, true, archive_.PatienceFor(wait),
                     [this, from, limit, done = std::move(done)](const Result<PartitionArchive::Block>& block) mutable {
                       if (block.ok()) return done(GatherBatches(**block, from, limit));
                       const bool only_slow = block.error().code == ErrorCode::kTimedOut && !archive_.stalled();
                       done(only_slow ? Result(replica::DataRead{{}, from}) : ArchiveReadError(block.error()));
                     });
}

void PartitionReader::ConfirmRead(Callback<Status> done) {
  if (replica_.Alone()) return done({});
  replica_.ReadBarrier([done = std::move(done)](const Status& leads) mutable {
    done(leads.ok() ? Status() : Error{ErrorCode::kNotLeader, "this broker was deposed"});
  });
}

model::ListOffsetOutcome PartitionReader::OffsetWithEpoch(Offset offset) const {
  return {.error = std::nullopt, .offset = offset, .leader_epoch = EpochAt(offset)};
}

void PartitionReader::ListOffset(const model::ListOffsetItem& item, Callback<model::ListOffsetOutcome> done) {
  model::ListOffsetOutcome out;
  if (Status readable = CheckReadable(item.current_leader_epoch, item.any_replica); !readable.ok()) {
    out.error = readable.error();
    return done(std::move(out));
  }
  out.leader_epoch = replicas_.leader().epoch;
  if (item.timestamp == model::kLatestTimestamp) {
    // A deposed leader would tell an end before records that its successor has acknowledged.
    out.offset = EndFor(item.read_committed);
    if (item.any_replica) return done(std::move(out));
    return ConfirmRead([out = std::move(out), done = std::move(done)](const Status& current) mutable {
      done(current.ok() ? std::move(out) : model::ListOffsetOutcome{.error = current.error()});
    });
  }
  if (item.timestamp == model::kEarliestTimestamp) return done(OffsetWithEpoch(context_.log_start_offset()));
  if (item.timestamp == model::kEarliestLocalTimestamp)
    return done(OffsetWithEpoch(std::max(context_.log_start_offset(), replica_.first_offset())));
  if (item.timestamp == model::kEarliestPendingUploadTimestamp) {
    const Offset next = std::max(archive_.manifest().end.offset, context_.log_start_offset());
    return done(context_.settings.tiered ? OffsetWithEpoch(next) : model::ListOffsetOutcome{});
  }
  if (item.timestamp == model::kLatestTieredTimestamp) {
    const Offset end = archive_.manifest().end.offset;
    return done(context_.settings.tiered && end > context_.log_start_offset() ? OffsetWithEpoch(end - 1)
                                                                              : model::ListOffsetOutcome{});
  }
  if (item.timestamp < 0 && item.timestamp != model::kMaxTimestamp) {
    out.error = Error{ErrorCode::kUnsupportedVersion, std::format("timestamp {} has no meaning here", item.timestamp)};
    return done(std::move(out));
  }
  std::make_shared<TimestampSearch>(context_, *this, archive_, item, std::move(done))->Start();
}

model::EpochOutcome PartitionReader::OffsetForLeaderEpoch(const model::EpochQuery& query) const {
  model::EpochOutcome out;
  if (Status readable = CheckReadable(query.current_leader_epoch); !readable.ok()) {
    out.error = readable.error();
  } else {
    out.end = EndOfEpoch(query.epoch);
  }
  return out;
}

bool PartitionReader::Watch(Offset offset, bool read_committed, std::shared_ptr<DataWatcher> watcher) {
  if (EndFor(read_committed) > offset) return false;
  const DataWatcher* key = watcher.get();
  const auto [at, added] = watchers_.try_emplace(key, Watching{offset, read_committed, std::move(watcher)});
  if (!added) at->second.offset = std::min(at->second.offset, offset);
  return true;
}

void PartitionReader::PublishIn(PublishedEnds& ends) {
  published_in_ = &ends;
  // No event tells when a replica starts over after a failed write, or when its log reaches its snapshot.
  published_is_current_ = !replica_.writes_refused() && replica_.log_end_offset() >= replica_.high_watermark();
  ends.Publish(context_.ref.group, {.leader = replicas_.leader(),
                                    .log_start_offset = context_.log_start_offset(),
                                    .high_watermark = replica_.high_watermark(),
                                    .last_stable_offset = context_.last_stable_offset(),
                                    .leads = replica_.is_ready(),
                                    .current = published_is_current_});
}

void PartitionReader::OutdatePublished() {
  if (std::exchange(published_is_current_, false)) published_in_->Outdate(context_.ref.group);
}

void PartitionReader::WakeAllWatchers() {
  published_is_current_ = false;
  if (published_in_ != nullptr) std::exchange(published_in_, nullptr)->Withdraw(context_.ref.group);
  for (auto& [key, watching] : std::exchange(watchers_, {})) watching.watcher->OnData();
}

void PartitionReader::OnHighWatermark(Offset high_watermark) {
  if (published_in_ != nullptr) PublishIn(*published_in_);
  const Offset stable = context_.state.producers().transactions().LastStableOffset(high_watermark);
  for (auto at = watchers_.begin(); at != watchers_.end();) {
    if (at->second.offset >= (at->second.read_committed ? stable : high_watermark)) {
      ++at;
      continue;
    }
    const std::shared_ptr<DataWatcher> watcher = std::move(at->second.watcher);
    at = watchers_.erase(at);
    watcher->OnData();
  }
}

}  // namespace chronik::partition
