// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/segment_search.h"

#include <algorithm>
#include <utility>

#include "kernel/base/async.h"
#include "kernel/records/batch.h"

namespace chronik::partition {
namespace {

constexpr uint64_t kSegmentReadBytes = 256 << 10;

}  // namespace

bool HasRecords(const log::Entry& entry) {
  return entry.meta.kind == raft::EntryKind::kData && entry.meta.bytes > records::kBatchHeaderBytes;
}

void SegmentSearch::Rewind() {
  const Offset start = context_.log_start_offset();
  if (std::exchange(forgotten_, false) || !meter_ || meter_->segment().begin != start) Begin(start, std::nullopt);
}

void SegmentSearch::Advance(Offset offset, Callback<Result<Segment>> done) {
  wanted_ = offset;
  read_bytes_ = 0;
  done_ = std::move(done);
  Continue();
}

void SegmentSearch::Begin(Offset offset, std::optional<LogIndex> index) {
  meter_.emplace(offset, context_.settings);
  closed_.reset();
  next_ = index;
  sampled_bytes_ = 0;
}

void SegmentSearch::Continue() {
  if (!Survives({})) return;
  if (closed_ && closed_->end <= wanted_) Begin(closed_->end, std::nullopt);
  if (read_bytes_ > kReadBytesMax && meter_->segment().begin < wanted_) Begin(wanted_, std::nullopt);
  if (closed_ || !AddChunks()) return Finish(*closed_);
  if (sampled_bytes_ >= kSampleBytes) return FindEndByAge();
  next_ && *next_ >= replica_.first_index() ? Read() : FindFirstEntry();
}

// Passes on to the next segment where one ends. Returns false if the wanted one has ended.
bool SegmentSearch::Add(const SegmentMeter::Batch& batch) {
  if (batch.next_offset <= meter_->segment().end || meter_->Add(batch)) return true;
  if (meter_->segment().end > wanted_) {
    closed_ = meter_->segment();
    return false;
  }
  Begin(meter_->segment().end, next_);
  return meter_->Add(batch);
}

bool SegmentSearch::AddChunks() {
  return std::ranges::all_of(archive_.RemoteChunks(meter_->segment().end), [this](const archive::Chunk& chunk) {
    return chunk.max_timestamp < 0 ||
           Add({chunk.next_offset, chunk.log_bytes - chunk.internal_bytes, chunk.max_timestamp});
  });
}

void SegmentSearch::FindFirstEntry() {
  Find(log::ReadBy::kOffset, std::max(meter_->segment().end, replica_.first_offset()).value,
       [this](const std::optional<log::Entry>& entry) {
         if (!entry) return Finish(meter_->segment());
         next_ = entry->meta.index;
         Continue();
       });
}

void SegmentSearch::Read() {
  replica_.ReadEntries(*next_, kSegmentReadBytes, [this](const Result<std::vector<log::Entry>>& entries) {
    if (Survives(StatusOf(entries))) OnRead(*entries);
  });
}

void SegmentSearch::OnRead(const std::vector<log::Entry>& entries) {
  if (entries.empty()) return Finish(meter_->segment());
  for (const log::Entry& entry : entries) {
    next_ = entry.meta.index + 1;
    read_bytes_ += entry.meta.bytes;
    if (!HasRecords(entry)) continue;
    if (!Add({entry.meta.next_offset(), entry.meta.bytes, entry.max_timestamp})) break;
    sampled_bytes_ += entry.meta.bytes;
  }
  Continue();
}

// The store searches from the start of its log. An earlier segment that has a later timestamp hides the answer until it
// is deleted.
void SegmentSearch::FindEndByAge() {
  const std::optional<int64_t> closing = meter_->ClosingTimestamp();
  if (!closing) return FindEndBySize(replica_.high_watermark());
  Find(log::ReadBy::kTimestamp, *closing, [this](const std::optional<log::Entry>& entry) {
    const bool closes = entry && entry->meta.base_offset >= meter_->segment().end;
    FindEndBySize(closes ? entry->meta.base_offset : replica_.high_watermark());
  });
}

void SegmentSearch::FindEndBySize(Offset limit) {
  const int64_t offsets = std::max<int64_t>(replica_.log_end_offset() - replica_.first_offset(), 1);
  const double density = static_cast<double>(replica_.log_bytes()) / static_cast<double>(offsets);
  const Segment segment = meter_->Extrapolate(limit, density);
  Find(log::ReadBy::kOffset, segment.end.value, [this, segment, density](const std::optional<log::Entry>& entry) {
    if (!entry) return Finish(segment);  // it is the last one
    closed_ = meter_->Extrapolate(entry->meta.base_offset, density);
    Continue();
  });
}

void SegmentSearch::Find(log::ReadBy by, int64_t key, Callback<std::optional<log::Entry>> found) {
  replica_.FindEntry(by, key, [this, found = std::move(found)](Result<std::optional<log::Entry>> entry) mutable {
    if (Survives(StatusOf(entry))) found(*std::move(entry));
  });
}

// Returns false if it has ended the call.
bool SegmentSearch::Survives(const Status& read) {
  if (forgotten_ || replica_.closing()) {
    Finish(Error{ErrorCode::kShuttingDown, "the partition has changed"});
    return false;
  }
  if (!read.ok()) Finish(read.error());
  return read.ok();
}

void SegmentSearch::Finish(Result<Segment> segment) { std::exchange(done_, nullptr)(std::move(segment)); }

}  // namespace chronik::partition
