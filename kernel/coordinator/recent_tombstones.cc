// SPDX-License-Identifier: Apache-2.0
#include "kernel/coordinator/recent_tombstones.h"

#include <algorithm>
#include <array>

#include "kernel/base/endian.h"
#include "kernel/records/builder.h"

namespace chronik::coordinator {
namespace {

constexpr std::string_view kDeletedHeader = "deleted";  // stored: an int64, in ms since the Unix epoch
constexpr size_t kTombstoneBytes = 160;                 // of memory, besides the key
constexpr size_t kTombstoneFramingBytes = 48;           // in a batch, at most

WallTime DeletionTime(const records::BatchView& batch, const records::RecordView& record) {
  for (const auto& [name, value] : record.Headers()) {
    if (name == kDeletedHeader && value && value->size() == sizeof(int64_t))
      return WallTime(std::chrono::milliseconds(LoadBig<int64_t>(value->data())));
  }
  return batch.max_timestamp();
}

}  // namespace

// With at most 4 MiB, the tombstones alone never make a log wait longer for its snapshot (log_renewal.h).
size_t RecentTombstones::BytesFor(size_t state_bytes, int32_t partitions) {
  return std::min<size_t>(4 << 20, state_bytes / 32 / static_cast<size_t>(partitions));
}

// The record of an open transaction ends the repetition too, because a later tombstone would delete it.
void RecentTombstones::OnRecord(const records::BatchView& batch, const records::RecordView& record) {
  const std::string_view key = AsText(record.key.value_or(ByteView()));
  Forget(key);
  if (record.value) return;
  const auto added = deleted_.emplace(key, DeletionTime(batch, record)).first;
  by_age_.emplace(added->second, added->first);
  bytes_ += key.size() + kTombstoneBytes;
  while (bytes_ > max_bytes_) Forget(by_age_.begin()->second);
}

void RecentTombstones::Forget(std::string_view key) {
  const auto found = deleted_.find(key);
  if (found == deleted_.end()) return;
  bytes_ -= key.size() + kTombstoneBytes;
  by_age_.erase({found->second, found->first});
  deleted_.erase(found);
}

std::vector<Bytes> RecentTombstones::Repeat(WallTime now, std::chrono::milliseconds retention, size_t max_batch_bytes) {
  while (!by_age_.empty() && now - by_age_.begin()->first > retention) Forget(by_age_.begin()->second);
  std::vector<Bytes> batches;
  records::BatchBuilder batch;
  for (const auto& [deleted, key] : by_age_) {
    const size_t bytes = records::kBatchHeaderBytes + kTombstoneFramingBytes + key.size();
    if (bytes > max_batch_bytes) continue;  // max.message.bytes was lowered, and an append must not fail
    if (batch.plain_bytes() + bytes > max_batch_bytes)
      batches.push_back(std::exchange(batch, records::BatchBuilder()).Build());
    std::array<uint8_t, sizeof(int64_t)> time{};
    StoreBig<int64_t>(time.data(), deleted.time_since_epoch().count());
    const std::array headers{records::RecordHeader{kDeletedHeader, ByteView(time)}};
    batch.Add(now, AsBytes(key), std::nullopt, headers);
  }
  if (batch.record_count() > 0) batches.push_back(batch.Build());
  return batches;
}

void RecentTombstones::Clear() {
  by_age_.clear();
  deleted_.clear();
  bytes_ = 0;
}

}  // namespace chronik::coordinator
