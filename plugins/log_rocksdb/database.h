// SPDX-License-Identifier: Apache-2.0
// The RocksDB instance: its options, its errors and its disk space. Thread-safe.
#pragma once

#include <rocksdb/db.h>

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "format.h"

namespace chronik_log_rocksdb {

// Throws the sdk::Error that fits.
void Check(const rocksdb::Status& status);

class Database {
 public:
  explicit Database(const sdk::Host& host);
  // Flushes, so that the next start replays nothing.
  ~Database();
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;

  rocksdb::DB& db() const { return *db_; }
  rocksdb::ColumnFamilyHandle* index() const { return index_.get(); }
  rocksdb::ColumnFamilyHandle* payloads() const { return payloads_.get(); }

  // Durable on return. Throws CHR_E_NO_SPACE or CHR_E_FATAL.
  void Write(rocksdb::WriteBatch& batch);
  void Poison(const std::string& why);
  bool poisoned() const { return poisoned_; }

  uint64_t FreeBytes() const;
  uint64_t UsedBytes() const;
  // How many more bytes of records fit. RocksDB needs the rest to flush and to delete.
  uint64_t RoomForRecords() const;
  // Frees the space of deleted payloads. It takes long; StopReclaiming ends it.
  void Reclaim();
  void StopReclaiming() { db_->DisableManualCompaction(); }

 private:
  class ErrorListener;

  uint64_t Property(const std::string& name) const;
  void CheckNothingIsLost(const rocksdb::DBOptions& options,
                          const std::vector<rocksdb::ColumnFamilyDescriptor>& families) const;
  rocksdb::Status WriteStopMark() const;

  const sdk::Host& host_;
  const std::string directory_;
  const uint64_t memtable_bytes_;
  std::once_flag poison_once_;
  std::atomic<bool> poisoned_{false};
  std::atomic<bool> table_damaged_{false};
  std::unique_ptr<rocksdb::DB> db_;
  std::unique_ptr<rocksdb::ColumnFamilyHandle> index_;
  std::unique_ptr<rocksdb::ColumnFamilyHandle> payloads_;
};

}  // namespace chronik_log_rocksdb
