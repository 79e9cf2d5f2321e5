// SPDX-License-Identifier: Apache-2.0
// Decides when the space of deleted payloads is freed, and does it on a thread of its own. RocksDB alone would wait for
// further writes, which a full disk does not get.
#pragma once

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "database.h"

namespace chronik_log_rocksdb {

class Reclaimer {
 public:
  // No deadline is stored, so a database that is not new is erased at once.
  Reclaimer(const sdk::Host& host, Database& database, bool is_new);
  ~Reclaimer();
  Reclaimer(const Reclaimer&) = delete;
  Reclaimer& operator=(const Reclaimer&) = delete;

  void AddGarbage(uint64_t bytes) { garbage_bytes_ += bytes; }
  // Makes all payloads that are deleted by now leave the files within erase_delay. Does not block.
  void NoteDeletion();
  // The size of the database as of the last second or pass. Does not block.
  uint64_t used_bytes() const { return used_bytes_; }

 private:
  static constexpr uint64_t kNever = UINT64_MAX;

  void Run();
  void Reclaim(bool erase);
  void Empty(std::vector<rocksdb::BlobMetaData> files);
  bool TakeDueErasure();
  bool IsDue() const;
  // False if it is to stop.
  bool Sleep(std::chrono::milliseconds time);

  const sdk::Host& host_;
  Database& database_;
  const uint64_t erase_delay_ms_;
  std::atomic<uint64_t> used_bytes_{0};
  std::atomic<uint64_t> garbage_bytes_{1};  // since the last pass; the previous run may have left some
  std::mutex mutex_;
  std::condition_variable wake_;
  uint64_t erase_at_ms_;  // on the monotonic clock
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace chronik_log_rocksdb
