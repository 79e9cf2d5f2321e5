// SPDX-License-Identifier: Apache-2.0
#include "database.h"

#include <rocksdb/cache.h>
#include <rocksdb/listener.h>
#include <rocksdb/table.h>
#include <rocksdb/version.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <filesystem>

namespace chronik_log_rocksdb {
namespace {

constexpr uint64_t kMiB = 1 << 20;
constexpr const char* kStopMark = "/STOPPED_AT";
// One flush and two compactions, so that the headers are compacted while payloads are copied.
constexpr int kBackgroundJobs = 3;

#if ROCKSDB_MAJOR >= 10
using OpenedDb = std::unique_ptr<rocksdb::DB>;
#else
using OpenedDb = rocksdb::DB*;
#endif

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
  // The WAL keeps the families consistent. Before RocksDB 8.7, a failed atomic flush can block all later ones.
  options.atomic_flush = false;
  options.max_background_jobs = kBackgroundJobs;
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
std::vector<rocksdb::ColumnFamilyDescriptor> Families(uint64_t memtable_bytes, std::shared_ptr<BlobMover> mover) {
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = rocksdb::NewLRUCache(memtable_bytes, 0);
  table.format_version = 5;  // the newest that RocksDB 7.8 reads, so that a node can go back to a build with that one
  table.cache_index_and_filter_blocks = true;
  rocksdb::ColumnFamilyOptions index;
  index.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  index.write_buffer_size = memtable_bytes / 2;
  index.compression = rocksdb::kLZ4Compression;
  index.level_compaction_dynamic_level_bytes = true;
  rocksdb::ColumnFamilyOptions payloads = index;
  payloads.write_buffer_size = memtable_bytes;
  payloads.enable_blob_files = true;
  payloads.blob_file_size = memtable_bytes;  // a full disk has room to copy this much
  // New table files, which hold only keys, may have to wait for the end of a copy before they are merged.
  payloads.level0_slowdown_writes_trigger = 1000;
  payloads.level0_stop_writes_trigger = 2000;
  payloads.compaction_filter_factory = std::move(mover);
  return {{rocksdb::kDefaultColumnFamilyName, index}, {"payloads", payloads}};
}

rocksdb::CompactRangeOptions AllLevels(rocksdb::BottommostLevelCompaction bottommost) {
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  options.bottommost_level_compaction = bottommost;
  return options;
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
    // The compaction has changed nothing. Only EmptyBlobFiles reads payloads, and succeeds once the entry is repaired.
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

// All databases of a process share RocksDB's thread pools. The pools get as many threads as all of them can occupy, so
// that a disk that hangs delays no other.
class Database::ThreadShare {
 public:
  ThreadShare() {
    const int databases = ++Count();
    rocksdb::Env::Default()->IncBackgroundThreadsIfNeeded(databases, rocksdb::Env::HIGH);
    // A manual compaction starts even if both automatic ones run.
    rocksdb::Env::Default()->IncBackgroundThreadsIfNeeded(databases * kBackgroundJobs, rocksdb::Env::LOW);
  }
  ~ThreadShare() { --Count(); }
  ThreadShare(const ThreadShare&) = delete;
  ThreadShare& operator=(const ThreadShare&) = delete;

 private:
  static std::atomic<int>& Count() {
    static std::atomic<int> count{0};
    return count;
  }
};

// Memtables and the cache take four times `memtable_bytes_`, half of the budget. The rest is for batches and reads.
Database::Database(const sdk::Host& host)
    : host_(host),
      directory_(host.DataDir()),
      memtable_bytes_(std::clamp(host.BudgetBytes() / 8, kMiB, static_cast<uint64_t>(host.GetInt("memtable_size")))),
      threads_(std::make_unique<ThreadShare>()) {
  rocksdb::DBOptions options = DatabaseOptions(memtable_bytes_);
  const auto families = Families(memtable_bytes_, mover_);
  CheckNothingIsLost(options, families);
  options.listeners.push_back(std::make_shared<ErrorListener>(*this));
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  OpenedDb opened = nullptr;
  const rocksdb::Status status = rocksdb::DB::Open(options, directory_, families, &handles, &opened);
  if (status.ToString().find("While lock file") != std::string::npos)
    throw sdk::Error(CHR_E_BUSY, "another process uses " + directory_);
  Check(status);
  db_ = std::unique_ptr<rocksdb::DB>(std::exchange(opened, nullptr));
  index_.reset(handles.at(0));
  payloads_.reset(handles.at(1));
}

Database::~Database() {
  if (poisoned_ || table_damaged_) return;
  rocksdb::Status status = Flush();
  if (status.ok()) status = WriteStopMark();
  if (!status.ok()) host_.Warn("the database is closed without a flush or its mark: " + status.ToString());
}

rocksdb::Status Database::Flush() {
  rocksdb::FlushOptions at_once;
  at_once.allow_write_stall = true;
  return db_->Flush(at_once, {index(), payloads()});
}

// RocksDB takes a damaged length in its manifest for a torn end, and would delete the files named behind it.
void Database::CheckNothingIsLost(const rocksdb::DBOptions& options,
                                  const std::vector<rocksdb::ColumnFamilyDescriptor>& families) const {
  if (!std::filesystem::exists(directory_ + kStopMark)) return;
  std::string mark;
  Check(rocksdb::ReadFileToString(options.env, directory_ + kStopMark, &mark));
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  OpenedDb opened = nullptr;
  Check(rocksdb::DB::OpenForReadOnly(options, directory_, families, &handles, &opened));
  const std::unique_ptr<rocksdb::DB> db(std::exchange(opened, nullptr));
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

uint64_t Database::SpareBytes() const {
  using Properties = rocksdb::DB::Properties;
  const uint64_t needed = Property(Properties::kCurSizeAllMemTables) + Property(Properties::kLiveSstFilesSize) + kMiB;
  return std::max(FreeBytes(), needed) - needed;
}

// A record is in the WAL and in a blob file for a moment, so it counts twice.
uint64_t Database::RoomForRecords() const {
  const uint64_t reserve = std::max(memtable_bytes_, copying_bytes_.load()) + kMiB;
  return (std::max(SpareBytes(), reserve) - reserve) / 2;
}

// A copy stays reserved until it ends, so its written part counts twice. New table files pile up during a copy, so it
// is only as long as makes the rewriting of all keys cheap.
uint64_t Database::RoomForCopies() const {
  const uint64_t spare = SpareBytes();
  const uint64_t most = 64 * memtable_bytes_ + 16 * Property(rocksdb::DB::Properties::kLiveSstFilesSize);
  return std::clamp(spare / 4, std::min(spare, memtable_bytes_), most);
}

std::vector<rocksdb::BlobMetaData> Database::BlobFiles() const {
  rocksdb::ColumnFamilyMetaData family;
  db_->GetColumnFamilyMetaData(payloads(), &family);
  return std::move(family.blob_files);
}

bool Database::HasReaderBefore(uint64_t sequence) const {
  uint64_t oldest = 0;
  return db_->GetIntProperty(rocksdb::DB::Properties::kOldestSnapshotSequence, &oldest) && oldest > 0 &&
         oldest < sequence;
}

void Database::DropDeleted() {
  Check(Flush());
  const auto options = AllLevels(rocksdb::BottommostLevelCompaction::kForceOptimized);
  Check(db_->CompactRange(options, payloads(), nullptr, nullptr));
  Check(db_->CompactRange(options, index(), nullptr, nullptr));
}

void Database::EmptyBlobFiles(std::set<uint64_t> files, uint64_t live_bytes) {
  mover_->Choose({db_.get(), payloads(), std::move(files)});
  copying_bytes_ = live_bytes;
  // kForceOptimized would skip the table files that automatic compactions write meanwhile.
  const rocksdb::Status status =
      db_->CompactRange(AllLevels(rocksdb::BottommostLevelCompaction::kForce), payloads(), nullptr, nullptr);
  copying_bytes_ = 0;
  mover_->Choose({});
  Check(status);
}

}  // namespace chronik_log_rocksdb
