// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/read_cache.h"

#include <algorithm>
#include <mutex>
#include <utility>

namespace chronik_log_wal {

uint64_t PayloadBytes(const std::vector<Entry>& entries) {
  uint64_t bytes = 0;
  for (const Entry& entry : entries) bytes += entry.meta.size;
  return bytes;
}

bool ReadCache::Reserve(const Key& key, uint64_t bytes) {
  const std::scoped_lock lock(mutex_);
  if (bytes > capacity_bytes_ - unused_bytes_ || items_.contains(key)) return false;
  items_[key].bytes = bytes;
  unused_bytes_ += bytes;
  return true;
}

void ReadCache::Complete(const Key& key, std::vector<Entry> entries, uint64_t now_ns) {
  Items removed;
  std::vector<std::function<void()>> waiters;
  {
    const std::scoped_lock lock(mutex_);
    const auto at = items_.find(key);
    Item& item = at->second;
    waiters.swap(item.waiters);
    unused_bytes_ -= std::exchange(item.bytes, PayloadBytes(entries));
    unused_bytes_ += item.bytes;
    item.entries = std::move(entries);
    item.read_at_ns = now_ns;
    if (item.entries.empty() || unused_bytes_ > capacity_bytes_) Remove(at, removed);
    // Most results have one consumer, so few are kept for a second one.
    while (used_bytes_ > std::min(capacity_bytes_ / 4, capacity_bytes_ - unused_bytes_)) Remove(OldestUsed(), removed);
  }
  for (const auto& waiter : waiters) waiter();
}

std::vector<Entry> ReadCache::Find(const Key& key, uint64_t end_index) {
  const std::scoped_lock lock(mutex_);
  const auto at = items_.find(key);
  if (at == items_.end()) return {};
  Item& item = at->second;
  if (item.entries.empty() || item.entries.back().meta.index >= end_index) return {};
  if (!std::exchange(item.used, true)) {
    unused_bytes_ -= item.bytes;
    used_bytes_ += item.bytes;
  }
  return item.entries;
}

bool ReadCache::Await(const Key& key, std::function<void()> waiter) {
  const std::scoped_lock lock(mutex_);
  const auto at = items_.find(key);
  if (at == items_.end() || !at->second.entries.empty()) return false;
  at->second.waiters.push_back(std::move(waiter));
  return true;
}

void ReadCache::Expire(uint64_t now_ns) {
  Items removed;
  const std::scoped_lock lock(mutex_);
  for (auto next = items_.begin(); next != items_.end();) {
    const auto at = next++;
    if (!at->second.entries.empty() && now_ns >= at->second.read_at_ns + kLifetimeNs) Remove(at, removed);
  }
}

bool ReadCache::empty() {
  const std::scoped_lock lock(mutex_);
  return items_.empty();
}

void ReadCache::Remove(Items::iterator item, Items& removed) {
  (item->second.used ? used_bytes_ : unused_bytes_) -= item->second.bytes;
  removed.insert(items_.extract(item));
}

ReadCache::Items::iterator ReadCache::OldestUsed() {
  auto oldest = items_.end();
  for (auto at = items_.begin(); at != items_.end(); ++at) {
    if (at->second.used && (oldest == items_.end() || at->second.read_at_ns < oldest->second.read_at_ns)) oldest = at;
  }
  return oldest;
}

}  // namespace chronik_log_wal
