// SPDX-License-Identifier: Apache-2.0
#include "database.h"

#include <rocksdb/cache.h>
#include <rocksdb/listener.h>
#include <rocksdb/table.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <filesystem>

namespace chronik_log_rocksdb {
namespace {

constexpr uint64_t kMiB = 1 << 20;
constexpr const char* kStopMark = "/STOPPED_AT";

// ENOSPC of a sync means that pages are lost (LS-21). RocksDB names the failed call only in its text.
bool IsFull(const rocksdb::Status& status) {
  const std::string_view text = status.getState() != nullptr ? status.getState() : "";
  return status.IsNoSpace() && text.substr(0, text.find(':')).find("sync") == std::string_view::npos;
}

bool MentionsBlob(const std::string& text) {
  return text.find("blob") != std::string::npos || text.find("Blob") != std::string::npos;
}

rocksdb::DBOptions DatabaseOptions(uint64_t memtable_bytes) {
  rocksdb::DBOptions options;
  options.create_if_missing = options.create_missing_column_families = true;
  options.atomic_flush = true;
  // The default takes any damage for the end of the WAL, and drops acknowledged writes in silence.
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kTolerateCorruptedTailRecords;
  options.max_bgerror_resume_count = 0;
  options.allow_fallocate = false;
  options.max_total_wal_size = 2 * memtable_bytes;
  options.max_manifest_file_size = 8 * kMiB;
  options.max_open_files = 256;
  options.bytes_per_sync = kMiB;
  options.info_log_level = rocksdb::WARN_LEVEL;
  options.max_log_file_size = kMiB;
  options.keep_log_file_num = 2;
  options.stats_dump_period_sec = options.stats_persist_period_sec = 0;
  return options;
}

// Payloads are in blob files, so compactions do not copy them, and damage to one affects no other.
std::vector<rocksdb::ColumnFamilyDescriptor> Families(uint64_t memtable_bytes) {
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = rocksdb::NewLRUCache(memtable_bytes, 0);
  table.cache_index_and_filter_blocks = true;
  rocksdb::ColumnFamilyOptions index;
  index.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  index.write_buffer_size = memtable_bytes / 2;
  index.compression = rocksdb::kLZ4Compression;
  index.level_compaction_dynamic_level_bytes = true;
  rocksdb::ColumnFamilyOptions payloads = index;
  payloads.write_buffer_size = memtable_bytes;
  payloads.enable_blob_files = true;
  return {{rocksdb::kDefaultColumnFamilyName, index}, {"payloads", payloads}};
}

}  // namespace

void Check(const rocksdb::Status& status) {
  if (status.ok()) return;
  if (status.IsCorruption()) throw sdk::Error(CHR_E_CORRUPT, status.ToString());
  throw sdk::Error(IsFull(status) ? CHR_E_NO_SPACE : CHR_E_IO, status.ToString());
}

class Database::ErrorListener final : public rocksdb::EventListener {
 public:
  explicit ErrorListener(Database& database) : database_(database) {}

  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override {
    // The compaction has changed nothing. Only Reclaim copies payloads, and succeeds once the entry is repaired.
    if (reason == rocksdb::BackgroundErrorReason::kCompaction && error->IsCorruption()) {
      if (!MentionsBlob(error->ToString()) && !database_.table_damaged_.exchange(true))
        database_.host_.LogError("a table file is damaged, so this node has to be rebuilt: " + error->ToString());
      *error = rocksdb::Status::OK();
    } else if (!IsFull(*error)) {
      database_.Poison(error->ToString());
    }
  }

 private:
  Database& database_;
};

// Memtables and the cache take four times `memtable_bytes_`, half of the budget. The rest is for batches and reads.
Database::Database(const sdk::Host& host)
    : host_(host),
      directory_(host.DataDir()),
      memtable_bytes_(std::clamp(host.BudgetBytes() / 8, kMiB, static_cast<uint64_t>(host.GetInt("memtable_size")))) {
  rocksdb::DBOptions options = DatabaseOptions(memtable_bytes_);
  const auto families = Families(memtable_bytes_);
  CheckNothingIsLost(options, families);
  options.listeners.push_back(std::make_shared<ErrorListener>(*this));
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::DB* opened = nullptr;
  const rocksdb::Status status = rocksdb::DB::Open(options, directory_, families, &handles, &opened);
  if (status.ToString().find("While lock file") != std::string::npos)
    throw sdk::Error(CHR_E_BUSY, "another process uses " + directory_);
  Check(status);
  db_.reset(opened);
  index_.reset(handles.at(0));
  payloads_.reset(handles.at(1));
}

Database::~Database() {
  if (poisoned_ || table_damaged_) return;
  rocksdb::FlushOptions at_once;
  at_once.allow_write_stall = true;
  rocksdb::Status status = db_->Flush(at_once, {index(), payloads()});
  if (status.ok()) status = WriteStopMark();
  if (!status.ok()) host_.Warn("the database is closed without a flush or its mark: " + status.ToString());
}

// RocksDB takes a damaged length in its manifest for a torn end, and would delete the files named behind it.
void Database::CheckNothingIsLost(const rocksdb::DBOptions& options,
                                  const std::vector<rocksdb::ColumnFamilyDescriptor>& families) const {
  if (!std::filesystem::exists(directory_ + kStopMark)) return;
  std::string mark;
  Check(rocksdb::ReadFileToString(options.env, directory_ + kStopMark, &mark));
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::DB* opened = nullptr;
  Check(rocksdb::DB::OpenForReadOnly(options, directory_, families, &handles, &opened));
  const std::unique_ptr<rocksdb::DB> db(opened);
  for (rocksdb::ColumnFamilyHandle* handle : handles) Check(db->DestroyColumnFamilyHandle(handle));
  if (db->GetLatestSequenceNumber() < Decode<uint64_t>(mark))
    throw sdk::Error(CHR_E_CORRUPT, directory_ + " lacks writes that it had at the last stop");
}

rocksdb::Status Database::WriteStopMark() const {
  const uint64_t sequence = db_->GetLatestSequenceNumber();
  const std::string path = directory_ + kStopMark;
  const auto written =
      rocksdb::WriteStringToFile(db_->GetEnv(), AsSlice(&sequence, sizeof sequence), path + ".new", true);
  return written.ok() ? db_->GetEnv()->RenameFile(path + ".new", path) : written;
}

void Database::Write(rocksdb::WriteBatch& batch) {
  // After ENOSPC, RocksDB takes no write at all until it can flush.
  if (FreeBytes() < batch.GetDataSize() + kMiB / 4) throw sdk::Error(CHR_E_NO_SPACE, "the disk is full");
  rocksdb::WriteOptions options;
  options.sync = true;
  options.no_slowdown = table_damaged_;  // fails instead of waiting for a compaction that cannot succeed
  const rocksdb::Status status = db_->Write(options, &batch);
  if (status.ok() || IsFull(status)) return Check(status);
  Poison(status.ToString());
  throw sdk::Error(CHR_E_FATAL, status.ToString());
}

void Database::Poison(const std::string& why) {
  std::call_once(poison_once_, [&] {
    host_.Fatal(CHR_E_IO, why);
    poisoned_ = true;
  });
}

uint64_t Database::Property(const std::string& name) const {
  uint64_t value = 0;
  return db_->GetAggregatedIntProperty(name, &value) ? value : 0;
}

uint64_t Database::FreeBytes() const {
  struct statvfs disk{};
  return ::statvfs(directory_.c_str(), &disk) == 0 ? disk.f_bavail * disk.f_frsize : 0;
}

uint64_t Database::UsedBytes() const {
  using Properties = rocksdb::DB::Properties;
  return Property(Properties::kLiveSstFilesSize) + Property(Properties::kLiveBlobFileSize) +
         Property(Properties::kCurSizeAllMemTables);
}

// A record is in the WAL and in a blob file for a moment, so it counts twice.
uint64_t Database::RoomForRecords() const {
  using Properties = rocksdb::DB::Properties;
  const uint64_t reserve =
      Property(Properties::kCurSizeAllMemTables) + Property(Properties::kLiveSstFilesSize) + memtable_bytes_ + 2 * kMiB;
  return (std::max(FreeBytes(), reserve) - reserve) / 2;
}

// The first pass drops the blob files that hold only garbage. The second copies the live payloads out of the oldest
// files, as far as there is room for them.
void Database::Reclaim() {
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  Check(db_->CompactRange(options, payloads(), nullptr, nullptr));
  Check(db_->CompactRange(options, index(), nullptr, nullptr));
  const uint64_t all = Property(rocksdb::DB::Properties::kLiveBlobFileSize);
  const uint64_t garbage = Property(rocksdb::DB::Properties::kLiveBlobFileGarbageSize);
  if (garbage <= all / (RoomForRecords() < all / 4 ? 16 : 3)) return;
  rocksdb::ColumnFamilyMetaData family;
  db_->GetColumnFamilyMetaData(payloads(), &family);
  const uint64_t room = FreeBytes() / 4 * 3;
  uint64_t copied = 0;
  double files = 0.5;  // RocksDB rounds down
  for (const rocksdb::BlobMetaData& file : family.blob_files) {
    copied += file.total_blob_bytes - file.garbage_blob_bytes;
    if (copied <= room) ++files;
  }
  options.blob_garbage_collection_policy = rocksdb::BlobGarbageCollectionPolicy::kForce;
  options.blob_garbage_collection_age_cutoff = files / std::max(files, static_cast<double>(family.blob_files.size()));
  Check(db_->CompactRange(options, payloads(), nullptr, nullptr));
}

}  // namespace chronik_log_rocksdb
