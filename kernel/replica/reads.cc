// SPDX-License-Identifier: Apache-2.0
// Reads of committed data: from the tail cache, or from the store.
#include <algorithm>
#include <utility>

#include "kernel/records/assign.h"
#include "kernel/records/batch.h"
#include "kernel/records/compaction.h"
#include "kernel/replica/replica.h"

namespace chronik::replica {

using log::Entry;
using raft::EntryKind;

namespace {

// So long a read looks for a batch with records. Clients wait for an answer for 30 s, and then ask for the same again.
constexpr std::chrono::seconds kOnlyHollowMax{5};

// Hollow batches stay entries of their own, because they are left out.
constexpr uint32_t kJoinBytesMin = records::kBatchHeaderBytes + 1;

Bytes AsBatch(const Entry& entry) {
  if (!entry.meta.is_gap()) return entry.body;
  Bytes batch = records::BuildEmptyBatch(static_cast<int32_t>(entry.meta.offset_count));
  records::AssignOffsets({batch.unsafe_mutable_data(), batch.size()}, entry.meta.base_offset,
                         static_cast<int32_t>(entry.meta.term.value));
  return batch;
}

// Removes the first batch from an entry that the store has joined. Empty if the entry has only one.
std::optional<Entry> TakeFirstBatch(Entry& joined) {
  if (joined.meta.kind != EntryKind::kData) return std::nullopt;
  const auto batch = records::BatchView::Parse(joined.body);
  if (!batch.ok() || batch->size() == joined.body.size()) return std::nullopt;
  Entry first{joined.meta, joined.max_timestamp, joined.body.Slice(0, batch->size())};
  first.meta.offset_count = static_cast<uint32_t>(batch->next_offset() - batch->base_offset());
  first.meta.bytes = static_cast<uint32_t>(batch->size());
  joined.meta.base_offset = first.meta.next_offset();
  joined.meta.offset_count -= first.meta.offset_count;
  joined.meta.bytes -= first.meta.bytes;
  joined.body = joined.body.Slice(first.meta.bytes, joined.meta.bytes);
  return first;
}

// A batch below this size costs less to copy than to share with the thread that sends it.
constexpr uint32_t kSmallBatchBytes = 512;

bool IsSmallBatch(const Entry& entry) {
  return entry.meta.kind == EntryKind::kData && entry.body.size() >= kJoinBytesMin &&
         entry.body.size() < kSmallBatchBytes;
}

// Copies the small batches from `first` on into one entry, as far as `last` and `limit` allow. Empty unless there are
// several.
std::optional<Entry> JoinSmallBatches(const log::CachedTail& tail, const Entry& first, LogIndex last, DataLimit limit) {
  raft::EntryMeta joined = first.meta;
  joined.offset_count = joined.bytes = 0;
  for (const Entry* next = &first; next != nullptr && IsSmallBatch(*next); next = tail.At(next->meta.index + 1)) {
    if (next->meta.index > last || joined.bytes + next->body.size() > limit.max_bytes ||
        next->meta.next_offset() > limit.before)
      break;
    joined.index = next->meta.index;
    joined.offset_count += next->meta.offset_count;
    joined.bytes += static_cast<uint32_t>(next->body.size());
  }
  if (joined.index == first.meta.index) return std::nullopt;
  uint8_t* out = nullptr;
  Bytes body = Bytes::Allocate(joined.bytes, &out);
  for (LogIndex index = first.meta.index; index <= joined.index; ++index) {
    const Bytes& batch = tail.At(index)->body;
    out = std::copy_n(batch.data(), batch.size(), out);
  }
  return Entry{.meta = joined, .body = std::move(body)};
}

}  // namespace

// A joined entry is taken apart only if a limit lies within it.
bool DataGathering::Add(const Entry& entry) {
  if (out_.bytes() + entry.body.size() <= limit_.max_bytes && entry.meta.next_offset() <= limit_.before)
    return AddWhole(entry);
  Entry rest = entry;
  while (const std::optional<Entry> first = TakeFirstBatch(rest)) {
    if (!AddWhole(*first)) return false;
  }
  return AddWhole(rest);
}

bool DataGathering::AddWhole(const Entry& entry) {
  if (entry.meta.kind != EntryKind::kData && entry.meta.offset_count == 0) return true;
  if (entry.meta.base_offset >= limit_.before) return false;
  out_.has_gaps |= entry.meta.is_gap();
  const bool hollow = entry.meta.is_gap() || entry.meta.bytes <= records::kBatchHeaderBytes;
  const bool must = limit_.at_least_one && out_.batches.empty();
  if (!hollow && !must && out_.bytes() + entry.body.size() > limit_.max_bytes) return false;
  out_.next = entry.meta.next_offset();
  hollow ? void(last_hollow_ = entry) : out_.batches.Append(entry.body);
  return true;
}

DataRead DataGathering::Take() {
  if (out_.batches.empty() && last_hollow_) out_.batches.Append(AsBatch(*last_hollow_));
  return std::move(out_);
}

// Where the state is ahead of the log, what the log holds below applied_ need not be what was committed there.
LogIndex Replica::Readable() const {
  return raft_ ? std::min(applied_.index, raft_->commit_index()) : log_begin_.index;
}

// What is damaged or unreadable fails the whole read: then ever less is read, at last the first entry alone, so that
// all but the damaged one are served.
void Replica::ReadStore(log::ReadRequest request, log::ReadCallback done) {
  store_.Read(options_.shard, handle_, request,
              [this, request, done = std::move(done)](Result<std::vector<Entry>> entries) mutable {
                const bool damaged = !entries.ok() && entries.error().code == ErrorCode::kCorrupt;
                const bool unreadable = !entries.ok() && entries.error().code == ErrorCode::kStorage;
                if ((damaged || unreadable) && request.max_entries != 1) {
                  request.max_bytes /= 16;
                  if (request.max_bytes < 1000) request.max_entries = 1;
                  return ReadStore(request, std::move(done));
                }
                if (!entries.ok())
                  damaged ? repair_.OnDamage(request, entries.error()) : repair_.OnUnreadable(request, entries.error());
                done(std::move(entries));
              });
}

void Replica::ReadAsIs(const log::ReadRequest& request, log::ReadCallback done) {
  ++operations_;
  store_.Read(options_.shard, handle_, request,
              [this, done = std::move(done)](Result<std::vector<Entry>> entries) mutable {
                done(std::move(entries));
                OperationDone();
              });
}

std::optional<DataRead> Replica::ReadCached(Offset from, DataLimit limit) const {
  DataGathering data(from, limit);
  if (from >= high_watermark_) return data.Take();
  const Entry* entry = tail_.Find(from);
  if (entry == nullptr) return std::nullopt;
  const LogIndex readable = Readable();
  while (entry != nullptr && entry->meta.index <= readable) {
    const std::optional<Entry> joined = JoinSmallBatches(tail_, *entry, readable, limit);
    const Entry& next = joined ? *joined : *entry;
    if (!data.Add(next)) break;
    limit.max_bytes -= std::min<uint64_t>(limit.max_bytes, next.body.size());
    entry = tail_.At(next.meta.index + 1);
  }
  return data.Take();
}

void Replica::ReadCold(Offset from, DataLimit limit, UniqueFunction<void(Result<DataRead>)> done) {
  CHRONIK_CHECK(!closing_) << "group " << options_.group << " is closing and must not be read";
  ReadCold(DataGathering(from, limit), executor_.Now(), std::move(done));
}

void Replica::ReadCold(DataGathering data, Instant since, UniqueFunction<void(Result<DataRead>)> done) {
  ++operations_;
  ReadStore({.by = log::ReadBy::kOffset,
             .key = data.next().value,
             .end_index = std::min(Readable(), durable_) + 1,
             .max_bytes = data.limit().max_bytes,
             .join_bytes_min = kJoinBytesMin},
            [this, data = std::move(data), since, done = std::move(done)](Result<std::vector<Entry>> entries) mutable {
              const Offset begin = data.next();
              for (size_t i = 0; entries.ok() && i < entries->size() && data.Add((*entries)[i]);) ++i;
              if (!entries.ok()) {
                done(entries.error());
              } else if (data.empty() && data.next() > begin && !closing_ && executor_.Now() - since < kOnlyHollowMax) {
                ReadCold(std::move(data), since, std::move(done));  // all of them were hollow
              } else {
                done(data.Take());
              }
              OperationDone();
            });
}

void Replica::FindEntry(log::ReadBy by, int64_t key, UniqueFunction<void(Result<std::optional<Entry>>)> done) {
  CHRONIK_CHECK(!closing_) << "group " << options_.group << " is closing and must not be read";
  ++operations_;
  ReadStore({.by = by, .key = key, .end_index = std::min(Readable(), durable_) + 1, .max_bytes = 1, .max_entries = 1},
            [this, done = std::move(done)](Result<std::vector<Entry>> entries) mutable {
              if (!entries.ok()) {
                done(entries.error());
              } else if (entries->empty()) {
                done(std::optional<Entry>());
              } else {
                done(std::optional<Entry>(std::move(entries->front())));
              }
              OperationDone();
            });
}

}  // namespace chronik::replica
