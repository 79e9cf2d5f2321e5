// SPDX-License-Identifier: Apache-2.0
// What a partition tells consumers: records, offsets, and where leader epochs end.
#include <algorithm>
#include <utility>

#include "kernel/partition/partition.h"
#include "kernel/records/batch.h"
#include "kernel/records/record.h"

namespace chronik::partition {
namespace {

constexpr uint64_t kSearchedAtOnce = 1 << 20;
constexpr std::chrono::seconds kSearchPatience{30};  // clients wait no longer

struct FoundRecord {
  Offset offset{-1};
  int64_t timestamp_ms = -1;
};

// The first record of the batch at or after `timestamp_ms`, if `newest` the one with the largest timestamp of those,
// and not before `from`.
Result<FoundRecord> FindRecord(ByteView bytes, int64_t timestamp_ms, Offset from, bool newest) {
  auto batch = records::BatchView::Parse(bytes);
  if (!batch.ok()) return batch.error();
  auto it = records::RecordIterator::Open(*batch, records::kStoredDecompressedBytesMax);
  if (!it.ok()) return it.error();
  FoundRecord found;
  for (;;) {
    auto more = it->Next();
    if (!more.ok()) return more.error();
    if (!*more) return found;
    const int64_t at_ms = it->timestamp().time_since_epoch().count();
    const bool beaten = found.offset != Offset(-1) && at_ms <= found.timestamp_ms;
    if (at_ms < timestamp_ms || it->offset() < from || beaten) continue;
    found = {it->offset(), at_ms};
    if (!newest) return found;
  }
}

}  // namespace

Status Partition::CheckEpoch(int32_t current_leader_epoch) const {
  if (current_leader_epoch < 0) return {};
  const auto term = static_cast<int32_t>(replica_.soft_state().term.value);
  if (current_leader_epoch < term)
    return Error{ErrorCode::kFencedLeaderEpoch, "the leader epoch is " + std::to_string(term)};
  if (current_leader_epoch > term)
    return Error{ErrorCode::kUnknownLeaderEpoch, "the leader epoch is " + std::to_string(term)};
  return {};
}

// One that hears from a leader is behind it by a round trip; one that does not may be behind by any time.
bool Partition::FollowsALeader() const {
  const raft::SoftState state = replica_.soft_state();
  return state.role == raft::Role::kFollower && state.leader != ReplicaId{} && replica_.raft() != nullptr &&
         !replica_.failed();
}

Status Partition::CheckReadable(int32_t current_leader_epoch, bool as_follower) const {
  if (replica_.closing()) return Error{ErrorCode::kShuttingDown, "this partition is closing"};
  if (!replica_.is_ready()) {
    // Committed data can still be read while the disk refuses writes, also when the replica starts over, as it does
    // then again and again.
    const bool only = replica_.writes_refused() && replica_.Alone() && replica_.raft() != nullptr;
    if (only) return CheckEpoch(current_leader_epoch);
    const Status writable = replica_.writable();
    const ErrorCode code = writable.ok() ? ErrorCode::kNotLeader : writable.error().code;
    if (code == ErrorCode::kNotLeader)
      return as_follower && FollowsALeader() ? CheckEpoch(current_leader_epoch) : Status(WhyNotServing());
    if (!replica_.writes_refused()) return writable;
    return Error{ErrorCode::kNotLeader, "this broker's log store takes no writes, another may lead by now"};
  }
  return CheckEpoch(current_leader_epoch);
}

// Kafka's LeaderEpochFileCache.endOffsetFor: the end of the largest known epoch that is not above the one asked for.
model::EpochEnd Partition::EndOfEpoch(int32_t epoch) const {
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
int32_t Partition::EpochAt(Offset offset) const {
  int32_t epoch = leader().epoch;
  // A chunk may span several terms. Clients accept the first, because EndOfEpoch gives all of them the same end.
  if (const auto chunks = archive_.RemoteChunks(offset); !chunks.empty())
    epoch = static_cast<int32_t>(chunks.front().first_term.value);
  for (const raft::TermStart& term : replica_.term_table()) {
    if (term.first_offset <= offset) epoch = static_cast<int32_t>(term.term.value);
  }
  return epoch;
}

Error Partition::OutOfRange(Offset offset) const {
  return {ErrorCode::kOffsetOutOfRange, "offset " + std::to_string(offset.value) + " is outside of [" +
                                            std::to_string(log_start_offset().value) + ", " +
                                            std::to_string(replica_.log_end_offset().value) + "]"};
}

bool Partition::Fetch(const model::FetchItem& item, replica::DataLimit limit, model::FetchOutcome& out) {
  out.leader = leader();
  out.log_start_offset = log_start_offset();
  if (Status readable = CheckReadable(item.current_leader_epoch, follower_reads_ && !item.leader_only);
      !readable.ok()) {
    out.error = readable.error();
    return true;
  }
  out.high_watermark = replica_.high_watermark();
  out.last_stable_offset = last_stable_offset();
  if (item.last_fetched_epoch >= 0) {
    const model::EpochEnd end = EndOfEpoch(item.last_fetched_epoch);
    if (end.epoch < item.last_fetched_epoch || end.end_offset < item.offset) {
      out.diverging = end;
      return true;
    }
  }
  if (item.offset > replica_.log_end_offset() && item.offset <= out.high_watermark) {
    out.error = Error{ErrorCode::kOffsetNotAvailable, "this replica has a snapshot, and its log is still being filled"};
    return true;
  }
  if (item.offset < log_start_offset() || item.offset > replica_.log_end_offset()) {
    out.error = OutOfRange(item.offset);
    return item.offset < log_start_offset() || !replica_.writable().ok();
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

void Partition::FillIn(const model::FetchItem& item, Offset end, replica::DataRead read,
                       model::FetchOutcome& out) const {
  out.records = std::move(read.batches);
  if (replica_.is_ready()) client_bytes_ += out.records.size();
  traffic().fetched_bytes += out.records.size();
  out.more = read.next < end;
  if (item.read_committed) out.aborted = producers_.transactions().Aborted(item.offset, read.next);
}

// Consumers begin anew at this error. A leader that was deposed and does not know it misses what its successor has, so
// it says only once it is proven to lead that an offset is above the end.
void Partition::FetchCold(const model::FetchItem& item, replica::DataLimit limit, SinkWait wait,
                          model::FetchOutcome out, Callback<model::FetchOutcome> done) {
  if (out.error) {
    return ProveLeadership([out = std::move(out), done = std::move(done)](const Status& leads) mutable {
      if (!leads.ok()) out.error = Error{ErrorCode::kNotLeader, "this broker was deposed"};
      done(std::move(out));
    });
  }
  limit.max_bytes = std::min<uint64_t>(item.max_bytes, limit.max_bytes);
  limit.before = item.read_committed ? out.last_stable_offset : out.high_watermark;
  ReadBatches(item.offset, limit, wait,
              [this, item, end = limit.before, out = std::move(out),
               done = std::move(done)](Result<replica::DataRead> read) mutable {
                if (item.offset < log_start_offset()) {
                  // Deleted meanwhile, and with it the knowledge of which transactions there were aborted.
                  out.log_start_offset = log_start_offset();
                  out.error = OutOfRange(item.offset);
                } else if (read.ok()) {
                  FillIn(item, end, *std::move(read), out);
                } else {
                  out.error = read.error();
                }
                done(std::move(out));
              });
}

// Local retention may take the records away while they are read.
void Partition::ReadBatches(Offset from, replica::DataLimit limit, SinkWait wait,
                            Callback<Result<replica::DataRead>> done) {
  if (from < replica_.first_offset()) return ReadArchivedBatches(from, limit, wait, std::move(done));
  replica_.ReadCold(from, limit,
                    [this, from, limit, wait, done = std::move(done)](Result<replica::DataRead> read) mutable {
                      if (read.ok() || archive_.RemoteChunks(from).empty()) return done(std::move(read));
                      ReadArchivedBatches(from, limit, wait, std::move(done));
                    });
}

void Partition::ConfirmRead(Callback<Status> done) {
  if (replica_.Alone()) return done({});
  ProveLeadership([done = std::move(done)](const Status& leads) mutable {
    done(leads.ok() ? Status() : Error{ErrorCode::kNotLeader, "this broker was deposed"});
  });
}

model::ListOffsetOutcome Partition::OffsetWithEpoch(Offset offset) const {
  return {.error = std::nullopt, .offset = offset, .leader_epoch = EpochAt(offset)};
}

void Partition::ListOffset(const model::ListOffsetItem& item, Callback<model::ListOffsetOutcome> done) {
  model::ListOffsetOutcome out;
  if (Status readable = CheckReadable(item.current_leader_epoch); !readable.ok()) {
    out.error = readable.error();
    return done(std::move(out));
  }
  out.leader_epoch = leader().epoch;
  if (item.timestamp == model::kLatestTimestamp) {
    // A deposed leader would tell an end before records that its successor has acknowledged.
    out.offset = EndFor(item.read_committed);
    return ConfirmRead([out = std::move(out), done = std::move(done)](const Status& current) mutable {
      done(current.ok() ? std::move(out) : model::ListOffsetOutcome{.error = current.error()});
    });
  }
  if (item.timestamp == model::kEarliestTimestamp) return done(OffsetWithEpoch(log_start_offset()));
  if (item.timestamp == model::kEarliestLocalTimestamp)
    return done(OffsetWithEpoch(std::max(log_start_offset(), replica_.first_offset())));
  constexpr int64_t kLatestTiered = -5;  // KIP-1005
  if (item.timestamp == kLatestTiered) {
    const Offset end = archive_.manifest().end.offset;
    return done(settings_.tiered && end > log_start_offset() ? OffsetWithEpoch(end - 1) : model::ListOffsetOutcome{});
  }
  if (item.timestamp < 0 && item.timestamp != model::kMaxTimestamp) {
    out.error =
        Error{ErrorCode::kUnsupportedVersion, "timestamp " + std::to_string(item.timestamp) + " has no meaning here"};
    return done(std::move(out));
  }
  done = [this, item, done = std::move(done)](model::ListOffsetOutcome local) mutable {
    SearchBothTiers(item, std::move(local), std::move(done));
  };
  const bool by_max = item.timestamp == model::kMaxTimestamp;
  replica_.FindEntry(by_max ? log::ReadBy::kMaxTimestamp : log::ReadBy::kTimestamp, by_max ? 0 : item.timestamp,
                     [this, item, out, done = std::move(done)](Result<std::optional<log::Entry>> entry) mutable {
                       AnswerTimestamp(item, std::move(entry), std::move(out), std::move(done));
                     });
}

// What the log's index promises may be deleted, or the time of an entry whose records have none: then every entry is
// looked at, for an earlier one may have the largest time.
void Partition::AnswerTimestamp(const model::ListOffsetItem& item, Result<std::optional<log::Entry>> entry,
                                model::ListOffsetOutcome out, Callback<model::ListOffsetOutcome> done) {
  out.leader_epoch = -1;
  if (!entry.ok()) {
    out.error = entry.error();
    return done(std::move(out));
  }
  if (!entry->has_value()) return done(std::move(out));
  const log::Entry& e = **entry;
  const Status looked = LookInto(e, item, out);
  const bool kept =
      item.timestamp == model::kMaxTimestamp ? out.timestamp_ms == e.max_timestamp : out.offset != Offset(-1);
  if (looked.ok() && !kept) {
    const LogIndex next = item.timestamp == model::kMaxTimestamp ? replica_.first_index() : e.meta.index + 1;
    return SearchOn(item, next, executor_.Now() + kSearchPatience, {}, std::move(done));
  }
  AnswerFound(item, looked, std::move(out), std::move(done));
}

// Whether the entry has what is looked for, or more of it than `out`.
Status Partition::LookInto(const log::Entry& entry, const model::ListOffsetItem& item,
                           model::ListOffsetOutcome& out) const {
  const bool newest = item.timestamp == model::kMaxTimestamp;
  if (entry.meta.kind != raft::EntryKind::kData || entry.meta.next_offset() <= log_start_offset()) return {};
  if (newest ? entry.max_timestamp <= out.timestamp_ms : entry.max_timestamp < item.timestamp) return {};
  const auto found = FindRecord(entry.body, newest ? 0 : item.timestamp, log_start_offset(), newest);
  if (!found.ok()) return found.error();
  if (found->offset == Offset(-1) || found->timestamp_ms <= out.timestamp_ms) return {};
  out.offset = found->offset;
  out.timestamp_ms = found->timestamp_ms;
  out.leader_epoch = static_cast<int32_t>(entry.meta.term.value);
  return {};
}

void Partition::SearchOn(const model::ListOffsetItem& item, LogIndex next, Instant until, model::ListOffsetOutcome out,
                         Callback<model::ListOffsetOutcome> done) {
  Status goes_on = CheckReadable(item.current_leader_epoch);
  if (goes_on.ok() && executor_.Now() >= until)
    goes_on = Error{ErrorCode::kTimedOut, "few records have a timestamp: the log is too long to look at all of them"};
  if (!goes_on.ok()) return AnswerFound(item, goes_on, std::move(out), std::move(done));
  replica_.ReadEntries(
      std::max(next, replica_.first_index()), kSearchedAtOnce,
      [this, item, next, until, out = std::move(out), done = std::move(done)](const auto& entries) mutable {
        // The store hides a truncated prefix before the replica hears of it.
        if (!entries.ok() && entries.error().code == ErrorCode::kOffsetOutOfRange)
          return SearchOn(item, next, until, std::move(out), std::move(done));
        if (!entries.ok() || entries->empty())
          return AnswerFound(item, entries.ok() ? Status() : entries.error(), std::move(out), std::move(done));
        for (const log::Entry& entry : *entries) {
          const Status looked = LookInto(entry, item, out);
          const bool is_first = out.offset != Offset(-1) && item.timestamp != model::kMaxTimestamp;
          if (!looked.ok() || is_first) return AnswerFound(item, looked, std::move(out), std::move(done));
        }
        SearchOn(item, entries->back().meta.index + 1, until, std::move(out), std::move(done));
      });
}

void Partition::AnswerFound(const model::ListOffsetItem& item, const Status& status, model::ListOffsetOutcome out,
                            Callback<model::ListOffsetOutcome> done) const {
  const bool there = status.ok() && out.offset < EndFor(item.read_committed);  // for this reader
  if (!there) out = {};
  if (!status.ok()) out.error = status.error();
  done(std::move(out));
}

model::EpochOutcome Partition::OffsetForLeaderEpoch(const model::EpochQuery& query) const {
  model::EpochOutcome out;
  if (Status readable = CheckReadable(query.current_leader_epoch); !readable.ok()) {
    out.error = readable.error();
  } else {
    out.end = EndOfEpoch(query.epoch);
  }
  return out;
}

}  // namespace chronik::partition
