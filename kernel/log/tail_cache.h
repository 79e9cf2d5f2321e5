// SPDX-License-Identifier: Apache-2.0
// The newest entries of a shard's logs in memory, so that consumers that keep up never reach the store. Entries that
// are not durable or not applied yet are pinned: the store does not serve them.
//
// One budget per shard: the oldest entry of the whole shard is evicted first. Shard thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <unordered_map>
#include <vector>

#include "kernel/base/ring.h"
#include "kernel/log/entry.h"

namespace chronik::log {

class TailCache;

// The cached suffix of one log: consecutive entries up to the last one.
class CachedTail {
 public:
  explicit CachedTail(TailCache& cache);
  ~CachedTail();
  CachedTail(const CachedTail&) = delete;
  CachedTail& operator=(const CachedTail&) = delete;

  // An index at or below the last one replaces the suffix from there on.
  void Append(const Entry& entry);
  // The entry has another body now (log compaction). Nothing happens if it is not cached. A gap evicts instead.
  void Replace(const Entry& entry);
  // The log begins anew; everything goes, pinned or not.
  void Clear();
  // Entries up to `index` may be evicted from now on.
  void Unpin(LogIndex index);

  // The entry at `index`, or nullptr if it is not cached.
  const Entry* At(LogIndex index) const;
  // The first entry with base_offset + offset_count > offset, if the cache covers that offset.
  const Entry* Find(Offset offset) const;
  bool empty() const { return entries_.empty(); }
  const Entry& front() const { return entries_.front(); }
  const Entry& back() const { return entries_.back(); }

 private:
  friend class TailCache;
  size_t PositionOf(LogIndex index) const;
  void EvictThrough(LogIndex index);
  void EvictFront();

  TailCache* cache_;
  const uint64_t id_;
  uint64_t rows_ = 0;  // of the cache that name it
  Ring<Entry> entries_;
  LogIndex unpinned_;
  LogIndex passed_over_;  // entries up to here that are pinned have no row in the cache
};

class TailCache {
 public:
  explicit TailCache(uint64_t budget_bytes) : budget_bytes_(budget_bytes) {}

  uint64_t bytes() const { return bytes_; }
  // Only pinned entries take the cache beyond its budget.
  uint64_t excess_bytes() const { return bytes_ > budget_bytes_ ? bytes_ - budget_bytes_ : 0; }

 private:
  friend class CachedTail;
  // What an entry costs beside its payload.
  static constexpr uint64_t kEntryOverheadBytes = sizeof(Entry) + 48;

  // A row whose log or entry is gone (closed, replaced suffix) is skipped.
  struct Row {
    uint64_t tail;  // CachedTail::id_
    LogIndex index;
  };

  uint64_t Register(CachedTail* tail);
  void Added(CachedTail* tail, const Entry& entry);
  void AddRow(std::deque<Row>& rows, CachedTail* tail, LogIndex index);
  void Removed(const Entry& entry) { bytes_ -= entry.body.size() + kEntryOverheadBytes; }
  void Replaced(const Entry& old, const Entry& entry) { bytes_ += entry.body.size() - old.body.size(); }
  void Forget(CachedTail* tail);
  void SweepStaleRows();
  void Evict();

  std::unordered_map<uint64_t, CachedTail*> tails_;  // by an id that is never used again
  uint64_t last_id_ = 0;
  std::deque<Row> rows_;      // in order of arrival
  std::deque<Row> unpinned_;  // were passed over while they were pinned: older than all of rows_
  uint64_t stale_rows_ = 0;   // of entries that gaps have replaced, at most
  uint64_t dead_rows_ = 0;    // of logs that are closed
  uint64_t bytes_ = 0;
  const uint64_t budget_bytes_;
};

}  // namespace chronik::log
