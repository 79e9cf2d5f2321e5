// SPDX-License-Identifier: Apache-2.0
// The keys of a coordinator's log whose last record is a tombstone. Each snapshot repeats them for delete.retention.ms,
// so a lag monitor that continues there learns of the deletions that it has missed. A repeated tombstone carries the
// time of the deletion in a header, which lets the next coordinator expire it. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/records/record.h"

namespace chronik::coordinator {

class RecentTombstones {
 public:
  // The limit for one of `partitions`, if the node has `state_bytes` for replicas and groups.
  static size_t BytesFor(size_t state_bytes, int32_t partitions);

  // Beyond `max_bytes` of memory, the oldest tombstones are forgotten.
  explicit RecentTombstones(size_t max_bytes) : max_bytes_(max_bytes) {}
  RecentTombstones(const RecentTombstones&) = delete;
  RecentTombstones& operator=(const RecentTombstones&) = delete;

  // Whether the record is a tombstone that no snapshot has repeated, so that the log still has the key's values.
  static bool IsOriginal(const records::RecordView& record) { return !record.value && record.Headers().empty(); }

  // Takes every record of the log, in order. It has a key.
  void OnRecord(const records::BatchView& batch, const records::RecordView& record);
  // Returns the batches that repeat the tombstones within `retention`, and forgets the others.
  std::vector<Bytes> Repeat(WallTime now, std::chrono::milliseconds retention, size_t max_batch_bytes);
  void Clear();

 private:
  void Forget(std::string_view key);

  const size_t max_bytes_;
  size_t bytes_ = 0;
  std::map<std::string, WallTime, std::less<>> deleted_;
  std::set<std::pair<WallTime, std::string_view>> by_age_;  // views of the keys of deleted_
};

}  // namespace chronik::coordinator
