// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/compaction_progress.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "kernel/base/wire.h"
#include "kernel/records/compaction.h"

namespace chronik::partition {
namespace {

constexpr uint8_t kProgressFormat = 1;
constexpr uint64_t kLeftoversWorthAPass = 16;
constexpr uint64_t kReadBytesPerLeftover = 1 << 10;  // that such a pass may cost

void PutTime(WireWriter& out, std::optional<WallTime> time) {
  out.Put(static_cast<uint8_t>(time ? 1 : 0));
  if (time) out.Put(int64_t{time->time_since_epoch().count()});
}

std::optional<WallTime> TakeTime(WireReader& in) {
  if (in.Take<uint8_t>() == 0) return std::nullopt;
  return WallTime(std::chrono::milliseconds(in.Take<int64_t>()));
}

}  // namespace

double CompactionProgress::Urgency(const metadata::TopicSettings& settings, uint64_t log_bytes, WallTime now) const {
  const uint64_t bytes = DirtyBytes(log_bytes);
  if (bytes == 0 || !dirty_since) return 0;
  const int64_t age_ms = (now - *dirty_since).count();
  if (age_ms < settings.min_compaction_lag_ms) return 0;
  if (age_ms > settings.max_compaction_lag_ms) return 2 + static_cast<double>(age_ms - settings.max_compaction_lag_ms);
  // As with Kafka, whose newest segment stays as it is, so much of the log's end may be uncompacted.
  if (bytes < static_cast<uint64_t>(settings.segment_bytes) && age_ms < settings.segment_ms) return 0;
  const uint64_t empty_bytes = (leftovers.empty_batches + leftovers.remembered) * records::kBatchHeaderBytes;
  const uint64_t live_bytes = log_bytes - std::min(log_bytes, empty_bytes);
  const double ratio = static_cast<double>(bytes) / static_cast<double>(std::max(bytes, live_bytes));
  return ratio > settings.min_cleanable_dirty_ratio ? ratio : 0;
}

void CompactionProgress::SetCleared(bool is_cleared) {
  if (std::exchange(cleared, is_cleared) || !is_cleared) return;
  markers.reset();
  markers_expired = {};
}

// One wait runs at a time, so a marker or a tombstone stays for up to twice delete.retention.ms.
void CompactionProgress::ExpireMarkers(const metadata::TopicSettings& settings, WallTime now) {
  using std::chrono::milliseconds;
  const WallTime due = now + std::min<milliseconds>(milliseconds(settings.delete_retention_ms), records::kForEver);
  if (markers && markers->due < now) {
    markers_expired = markers->index;
    markers.reset();
  }
  if (markers_expired < compacted && (!markers || due < markers->due)) markers = {due, compacted};
}

bool CompactionProgress::HasLeftoversToMerge(uint64_t log_bytes, uint64_t producers_now) const {
  uint64_t count = leftovers.empty_batches;
  if (markers_expired >= compacted || !cleared) count += leftovers.markers;
  if (producers_now < producers && producers_now <= producers / 2) count += leftovers.remembered;
  const uint64_t clean_bytes = log_bytes - std::min(log_bytes, dirty_bytes);
  return count >= std::max(kLeftoversWorthAPass, clean_bytes / kReadBytesPerLeftover);
}

Bytes CompactionProgress::Encode() const {
  WireWriter out;
  out.Put(kProgressFormat);
  out.Put(compacted);
  out.Put(compacted_offset);
  out.Put(static_cast<uint8_t>(cleared ? 1 : 0));
  out.Put(markers_expired);
  PutTime(out, dirty_since);
  for (const std::optional<Expiry>& expiry : {tombstones, markers}) {
    PutTime(out, expiry ? std::optional(expiry->due) : std::nullopt);
    if (expiry) out.Put(expiry->index);
  }
  for (const uint64_t count :
       {dirty_bytes, producers, leftovers.empty_batches, leftovers.markers, leftovers.remembered})
    out.PutVarint(count);
  return Bytes::Copy(out.bytes());
}

CompactionProgress CompactionProgress::Decode(ByteView bytes) {
  WireReader in(bytes);
  if (in.Take<uint8_t>() != kProgressFormat) return {};
  CompactionProgress out;
  out.compacted = in.TakeId<LogIndex>();
  out.compacted_offset = in.TakeId<Offset>();
  out.cleared = in.Take<uint8_t>() != 0;
  out.markers_expired = in.TakeId<LogIndex>();
  out.dirty_since = TakeTime(in);
  for (std::optional<Expiry>* expiry : {&out.tombstones, &out.markers}) {
    if (const std::optional<WallTime> due = TakeTime(in)) *expiry = {*due, in.TakeId<LogIndex>()};
  }
  out.dirty_bytes = in.TakeVarint();
  out.producers = in.TakeVarint();
  out.leftovers = {in.TakeVarint(), in.TakeVarint(), in.TakeVarint()};
  return in.done() ? out : CompactionProgress{};
}

}  // namespace chronik::partition
