// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/segments.h"

#include <algorithm>
#include <utility>

#include "kernel/archive/chunk.h"
#include "kernel/records/batch.h"

namespace chronik::partition {
namespace {

// Kafka's time index is the first to be full. It gains an entry for each 4 KiB, but at most one for each batch. The
// segment's batches are taken to be as large as the next one.
uint64_t IndexedBytesMax(const metadata::TopicSettings& settings, uint64_t batch_bytes) {
  constexpr uint64_t kIndexEntryBytes = 12;
  constexpr uint64_t kIndexIntervalBytes = 4096;
  return static_cast<uint64_t>(settings.segment_index_bytes) / kIndexEntryBytes *
         std::max(kIndexIntervalBytes, batch_bytes);
}

}  // namespace

int64_t SegmentSpanMs(const metadata::TopicSettings& settings) {
  return settings.compact ? std::min(settings.segment_ms, settings.max_compaction_lag_ms) : settings.segment_ms;
}

bool HasRecords(const log::Entry& entry) {
  return entry.meta.kind == raft::EntryKind::kData && entry.meta.bytes > records::kBatchHeaderBytes;
}

bool Segments::Add(const log::Entry& entry, const metadata::TopicSettings& settings) {
  const Offset begin = entry.meta.base_offset;
  const Offset end = entry.meta.next_offset();
  if (begin == end) return false;
  if (!empty() && begin != segments_.back().end) *this = {};
  NotePolicy(settings);
  if (!HasRecords(entry)) {
    if (!settings.compact) {  // the log is from a time when the topic was compacted
      *this = {};
      return false;
    }
    if (empty()) segments_.push_back({begin, end});
    segments_.back().end = end;
    return false;
  }
  const bool fits = Fits(entry, settings);
  const bool closes = open_since_ && !fits;
  if (!fits) {
    // Nothing expires in a log that is only compacted, and its segments would pile up with its history.
    if (settings.compact && settings.retention_ms < 0 && settings.retention_bytes < 0) segments_.clear();
    if (segments_.size() == kCountMax) segments_.erase(segments_.begin());
    segments_.push_back({begin, begin});
    open_since_ = std::max<int64_t>(entry.max_timestamp, 0);
  }
  Segment& open = segments_.back();
  open.end = end;
  open.bytes += entry.meta.bytes;
  open.max_timestamp = std::max(open.max_timestamp, entry.max_timestamp);
  return closes;
}

bool Segments::Fits(const log::Entry& batch, const metadata::TopicSettings& settings) const {
  if (!open_since_) return false;
  const uint64_t bytes = segments_.back().bytes + batch.meta.bytes;
  return std::cmp_less_equal(bytes, settings.segment_bytes) && bytes <= IndexedBytesMax(settings, batch.meta.bytes) &&
         std::max<int64_t>(batch.max_timestamp, 0) - *open_since_ <= SegmentSpanMs(settings);
}

void Segments::NotePolicy(const metadata::TopicSettings& settings) {
  if (compacted_ && !settings.compact) *this = {};
  compacted_ = settings.compact;
}

void Segments::CloseIfExpired(const metadata::TopicSettings& settings, int64_t now_ms) {
  if (!open_since_) return;
  const auto exceeds = [&](int64_t ms, int64_t bytes) {
    return bytes == 0 || (ms >= 0 && segments_.back().max_timestamp < now_ms - ms);
  };
  if (exceeds(settings.retention_ms, settings.retention_bytes) ||
      (settings.tiered && exceeds(settings.local_retention_ms, settings.local_retention_bytes)))
    open_since_.reset();
}

void Segments::DropBefore(Offset offset) {
  const auto open = segments_.cend() - (open_since_ ? 1 : 0);
  segments_.erase(segments_.cbegin(), std::min(FirstEndingAfter(offset), open));
  if (segments_.size() < segments_.capacity() / 4) segments_.shrink_to_fit();
}

std::vector<Segment>::const_iterator Segments::FirstEndingAfter(Offset offset) const {
  return std::ranges::upper_bound(segments_, offset, {}, &Segment::end);
}

std::optional<Segment> Segments::Holding(Offset offset) const {
  const auto segment = FirstEndingAfter(offset);
  if (segment == segments_.end() || offset < segment->begin) return std::nullopt;
  return *segment;
}

std::optional<Offset> Segments::RoundDown(Offset offset) const {
  if (empty() || offset < segments_.front().begin) return std::nullopt;
  const auto segment = FirstEndingAfter(offset);
  return segment == segments_.end() ? segments_.back().end : segment->begin;
}

Offset Segments::SkipOlder(Offset offset, int64_t oldest) const {
  for (auto segment = Holding(offset); segment && segment->max_timestamp < oldest; segment = Holding(offset))
    offset = segment->end;
  return offset;
}

Offset Segments::SkipExcess(Offset offset, uint64_t kept) const {
  uint64_t rest = BytesAfter(offset);
  for (auto segment = Holding(offset); segment && rest >= kept; rest -= segment ? segment->bytes : 0) {
    offset = segment->end;
    segment = Holding(offset);
  }
  return offset;
}

uint64_t Segments::BytesAfter(Offset offset) const {
  uint64_t bytes = 0;
  for (const Segment& segment : segments_) {
    if (segment.begin > offset) bytes += segment.bytes;
  }
  return bytes;
}

void Segments::Encode(WireWriter& out) const {
  out.PutVarint(segments_.size());
  if (!empty()) out.PutVarint(static_cast<uint64_t>(segments_.front().begin.value));
  for (const Segment& segment : segments_) {
    out.PutVarint(static_cast<uint64_t>(segment.end - segment.begin));
    out.PutVarint(segment.bytes);
    archive::PutTimestamp(out, segment.max_timestamp);
  }
  archive::PutTimestamp(out, open_since_.value_or(-1));
  out.Put(static_cast<uint8_t>(compacted_));
}

Segments Segments::Decode(WireReader& in) {
  Segments decoded;
  const uint64_t count = in.TakeVarint();
  if (count > kCountMax) in.Fail();
  Offset begin = count > 0 ? archive::TakeOffset(in) : Offset(0);
  for (uint64_t i = 0; i < count && in.ok(); ++i) {
    const Offset end = begin + archive::TakeOffset(in).value;
    if (end == begin || end > Offset(INT64_MAX / 2)) in.Fail();
    decoded.segments_.push_back({std::exchange(begin, end), end, in.TakeVarint(), archive::TakeTimestamp(in)});
  }
  if (const int64_t since = archive::TakeTimestamp(in); since >= 0) decoded.open_since_ = since;
  decoded.compacted_ = in.Take<uint8_t>() != 0;
  if (decoded.open_since_ && decoded.empty()) in.Fail();
  return decoded;
}

}  // namespace chronik::partition
