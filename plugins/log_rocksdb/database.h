// SPDX-License-Identifier: Apache-2.0
// The RocksDB instance: its options, its errors and its disk space. Thread-safe.
#pragma once

#include <rocksdb/db.h>

#include <atomic>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "blob_mover.h"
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
  // The free space beyond what a flush and a compaction of all keys need.
  uint64_t SpareBytes() const;
  // How many more bytes of records fit. RocksDB needs the rest to flush and to delete.
  uint64_t RoomForRecords() const;
  // How many bytes of live payloads may be copied at once. Half of the room stays for records.
  uint64_t RoomForCopies() const;
  std::vector<rocksdb::BlobMetaData> BlobFiles() const;
  // Whether a reader still sees the database as it was before `sequence`.
  bool HasReaderBefore(uint64_t sequence) const;

  // These two take long; StopReclaiming ends them. One thread calls them.
  // Drops deleted keys, the WAL and the blob files without a live payload, and counts the garbage of the others.
  void DropDeleted();
  // Copies the `live_bytes` of these blob files to new ones.
  void EmptyBlobFiles(std::set<uint64_t> files, uint64_t live_bytes);
  void StopReclaiming() { db_->DisableManualCompaction(); }

 private:
  class ErrorListener;
  class ThreadShare;

  rocksdb::Status Flush();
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
  std::atomic<uint64_t> copying_bytes_{0};
  const std::shared_ptr<BlobMover> mover_ = std::make_shared<BlobMover>();
  const std::unique_ptr<ThreadShare> threads_;
  std::unique_ptr<rocksdb::DB> db_;
  std::unique_ptr<rocksdb::ColumnFamilyHandle> index_;
  std::unique_ptr<rocksdb::ColumnFamilyHandle> payloads_;
};

}  // namespace chronik_log_rocksdb
