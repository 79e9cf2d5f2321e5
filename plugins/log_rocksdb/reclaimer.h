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
  Reclaimer(const sdk::Host& host, Database& database);
  ~Reclaimer();
  Reclaimer(const Reclaimer&) = delete;
  Reclaimer& operator=(const Reclaimer&) = delete;

  void AddGarbage(uint64_t bytes) { garbage_bytes_ += bytes; }

 private:
  void Run();
  bool IsDue() const;
  // False if it is to stop.
  bool Sleep(std::chrono::seconds time);

  const sdk::Host& host_;
  Database& database_;
  std::atomic<uint64_t> garbage_bytes_{1};  // since the last pass; the previous run may have left some
  std::mutex mutex_;
  std::condition_variable wake_;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace chronik_log_rocksdb
