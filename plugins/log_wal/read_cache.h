// SPDX-License-Identifier: Apache-2.0
// The results of reads that were made ahead of consumers. The next read is fetched and verified while a consumer
// receives the last one, and consumers that read the same batches at about the same time share it. Thread-safe.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "plugins/log_wal/format.h"
#include "plugins/log_wal/threads.h"

namespace chronik_log_wal {

class ReadCache {
 public:
  // A result holds memory and a descriptor, and the space of a deleted segment.
  static constexpr uint64_t kLifetimeNs = 1'000'000'000;

  // Reads with equal keys give equal entries, so a result never has to be invalidated.
  struct Key {
    uint64_t group = 0;
    uint64_t birth = 0;
    uint64_t version = 0;  // rises whenever entries of the group are replaced
    int64_t offset = 0;
    uint64_t max_bytes = 0;
    uint32_t join_bytes_min = 0;

    auto operator<=>(const Key&) const = default;
  };

  explicit ReadCache(uint64_t capacity_bytes) : capacity_bytes_(capacity_bytes) {}

  // Whether the caller is to read `key` and call Complete. Results that wait for their consumer are not evicted: with
  // more consumers than fit, everything would be read twice.
  bool Reserve(const Key& key, uint64_t bytes);
  // Without entries it cancels the reservation. Runs the waiters.
  void Complete(const Key& key, std::vector<Entry> entries, uint64_t now_ns);
  // Empty if there is no result, or it reaches `end_index`.
  std::vector<Entry> Find(const Key& key, uint64_t end_index);
  // False if `key` is not being read.
  bool Await(const Key& key, std::function<void()> waiter);
  void Expire(uint64_t now_ns);
  bool empty();

 private:
  struct Item {
    std::vector<Entry> entries;  // empty while they are read
    std::vector<std::function<void()>> waiters;
    uint64_t bytes = 0;
    uint64_t read_at_ns = 0;
    bool used = false;
  };
  using Items = std::map<Key, Item>;

  // Moves an item to `removed`, which the caller destroys without the lock, as that unmaps pages.
  void Remove(Items::iterator item, Items& removed);
  Items::iterator OldestUsed();

  const uint64_t capacity_bytes_;
  Mutex mutex_;
  Items items_;
  uint64_t used_bytes_ = 0;
  uint64_t unused_bytes_ = 0;  // reservations included
};

uint64_t PayloadBytes(const std::vector<Entry>& entries);

}  // namespace chronik_log_wal
