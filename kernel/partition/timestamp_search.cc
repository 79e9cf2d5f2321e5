// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/timestamp_search.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "kernel/records/batch.h"
#include "kernel/records/record_scanner.h"

namespace chronik::partition {
namespace {

constexpr std::chrono::seconds kLookupPatience{10};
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
  auto it = records::RecordScanner::Open(*batch);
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

void TimestampSearch::Start() {
  context_.replica.FindEntry(wants_largest() ? log::ReadBy::kMaxTimestamp : log::ReadBy::kTimestamp,
                             wants_largest() ? 0 : item_.timestamp,
                             [self = shared_from_this()](const auto& entry) { self->OnIndexed(entry); });
}

// Improves best_ with the records of these entries.
Status TimestampSearch::LookInto(std::span<const log::Entry> entries) {
  const Offset start = context_.log_start_offset();
  for (const log::Entry& entry : entries) {
    if (entry.meta.kind != raft::EntryKind::kData || entry.meta.next_offset() <= start) continue;
    if (wants_largest() ? entry.max_timestamp <= best_.timestamp_ms : entry.max_timestamp < item_.timestamp) continue;
    const auto found = FindRecord(entry.body, wants_largest() ? 0 : item_.timestamp, start, wants_largest());
    if (!found.ok()) return found.error();
    if (found->offset == Offset(-1) || found->timestamp_ms <= best_.timestamp_ms) continue;
    best_.offset = found->offset;
    best_.timestamp_ms = found->timestamp_ms;
    best_.leader_epoch = static_cast<int32_t>(entry.meta.term.value);
    if (found_first()) break;
  }
  return {};
}

TimestampSearch::Outcome TimestampSearch::TakeVisible() {
  if (best_.offset >= reader_.EndFor(item_.read_committed)) best_ = {};
  return std::exchange(best_, {});
}

// The record that the log's index promises may be deleted, or the entry's records may have no timestamps. Then the log
// is scanned; for the largest timestamp, all of it.
void TimestampSearch::OnIndexed(const Result<std::optional<log::Entry>>& entry) {
  if (!entry.ok() || !*entry) return OnLogSearched(StatusOf(entry));
  const log::Entry& indexed = **entry;
  const Status looked = LookInto({&indexed, 1});
  const bool found = wants_largest() ? best_.timestamp_ms == indexed.max_timestamp : found_first();
  if (!looked.ok() || found) return OnLogSearched(looked);
  best_ = {};
  ScanLog(wants_largest() ? context_.replica.first_index() : indexed.meta.index + 1,
          context_.executor.Now() + kSearchPatience);
}

void TimestampSearch::ScanLog(LogIndex next, Instant until) {
  Status goes_on = reader_.CheckReadable(item_.current_leader_epoch, item_.any_replica);
  if (goes_on.ok() && context_.executor.Now() >= until)
    goes_on = Error{ErrorCode::kTimedOut, "few records have a timestamp: the log is too long to look at all of them"};
  if (!goes_on.ok()) return OnLogSearched(goes_on);
  auto look = [this, self = shared_from_this(), next, until](const Result<std::vector<log::Entry>>& entries) {
    // The store hides a truncated prefix before the replica hears of it.
    if (!entries.ok() && entries.error().code == ErrorCode::kOffsetOutOfRange) return ScanLog(next, until);
    if (!entries.ok() || entries->empty()) return OnLogSearched(StatusOf(entries));
    if (const Status looked = LookInto(*entries); !looked.ok() || found_first()) return OnLogSearched(looked);
    ScanLog(entries->back().meta.index + 1, until);
  };
  context_.replica.ReadEntries(std::max(next, context_.replica.first_index()), kSearchedAtOnce, std::move(look));
}

void TimestampSearch::OnLogSearched(const Status& status) {
  if (!status.ok()) return done_({.error = status.error()});
  local_ = TakeVisible();
  const Offset start = context_.log_start_offset();
  if (!wants_largest()) return ScanArchive(start, item_.timestamp);
  int64_t largest = std::max<int64_t>(local_.timestamp_ms, 0);
  for (const archive::Chunk& chunk : archive_.RemoteChunks(start)) {
    if (chunk.base_offset >= start) largest = std::max(largest, chunk.max_timestamp);  // else it may be deleted
  }
  ScanArchive(start, largest);
}

// Looks at each block from `from` on that may have a record at `timestamp` or later.
void TimestampSearch::ScanArchive(Offset from, int64_t timestamp) {
  from = std::max(from, context_.log_start_offset());
  const std::span<const archive::Chunk> chunks = archive_.RemoteChunks(from);
  const auto chunk = std::ranges::find_if(chunks, [&](const auto& c) { return c.max_timestamp >= timestamp; });
  if (chunk == chunks.end() || found_first()) {
    const bool older = wants_largest() && best_.timestamp_ms < local_.timestamp_ms;
    return done_(best_.offset == Offset(-1) || older ? local_ : TakeVisible());
  }
  auto look = [this, self = shared_from_this(), timestamp,
               chunk_end = chunk->next_offset](const Result<PartitionArchive::Block>& block) {
    if (!block.ok()) return done_({.error = ArchiveReadError(block.error())});
    if (!*block) return ScanArchive(chunk_end, timestamp);
    if (const Status looked = LookInto(**block); !looked.ok()) return done_({.error = looked.error()});
    const int64_t later = best_.timestamp_ms < INT64_MAX ? best_.timestamp_ms + 1 : INT64_MAX;
    ScanArchive((*block)->back().meta.next_offset(), std::max(timestamp, later));
  };
  archive_.ReadBlock(*chunk, {.offset = std::max(from, chunk->base_offset), .timestamp = timestamp}, false,
                     kLookupPatience, std::move(look));
}

}  // namespace chronik::partition
