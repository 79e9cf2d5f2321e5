// SPDX-License-Identifier: Apache-2.0
#include "reclaimer.h"

#include <algorithm>

#include <chronik/sdk/thread.h>

namespace chronik_log_rocksdb {
namespace {

using BlobFile = rocksdb::BlobMetaData;

constexpr uint64_t kNsPerMs = 1'000'000;

double GarbageShare(const BlobFile& file) {
  return static_cast<double>(file.garbage_blob_bytes) /
         static_cast<double>(std::max<uint64_t>(file.total_blob_bytes, 1));
}

// Returns the files with more than this share of garbage, the most rewarding first.
std::vector<BlobFile> FilesAbove(const Database& database, double share) {
  std::vector<BlobFile> files = database.BlobFiles();
  std::erase_if(files, [share](const BlobFile& file) { return GarbageShare(file) <= share; });
  std::ranges::sort(files, std::greater(), GarbageShare);
  return files;
}

constexpr double kGarbageShareMax = 1.0 / 3;
constexpr double kGarbageShareMaxIfShort = 1.0 / 16;

}  // namespace

Reclaimer::Reclaimer(const sdk::Host& host, Database& database, bool is_new)
    : host_(host),
      database_(database),
      erase_delay_ms_(static_cast<uint64_t>(host.GetInt("erase_delay")) / kNsPerMs),
      erase_at_ms_(is_new ? kNever : 0),
      thread_(sdk::StartThread([this] { Run(); })) {}

Reclaimer::~Reclaimer() {
  {
    const std::scoped_lock lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  database_.StopReclaiming();
  thread_.join();
}

bool Reclaimer::Sleep(std::chrono::milliseconds time) {
  std::unique_lock lock(mutex_);
  return !wake_.wait_for(lock, time, [this] { return stopping_; });
}

// A pass rewrites all keys, so it waits for an eighth of the store unless space is short.
bool Reclaimer::IsDue() const {
  constexpr uint64_t kBytesMin = 4 << 20;
  const uint64_t garbage = garbage_bytes_;
  if (garbage == 0) return false;
  return garbage >= std::max(kBytesMin, used_bytes_ / 8) || database_.RoomForRecords() < garbage + kBytesMin;
}

// Half of the time is left for the pass itself.
void Reclaimer::NoteDeletion() {
  const uint64_t at_ms = host_.MonoNs() / kNsPerMs + erase_delay_ms_ / 2;
  const std::scoped_lock lock(mutex_);
  erase_at_ms_ = std::min(erase_at_ms_, at_ms);
}

bool Reclaimer::TakeDueErasure() {
  const uint64_t now_ms = host_.MonoNs() / kNsPerMs;
  const std::scoped_lock lock(mutex_);
  if (now_ms < erase_at_ms_) return false;
  erase_at_ms_ = kNever;
  return true;
}

void Reclaimer::Reclaim(bool erase) {
  // A compaction keeps the deleted payloads that a reader can still see.
  for (const uint64_t sequence = database_.db().GetLatestSequenceNumber(); database_.HasReaderBefore(sequence);) {
    if (!Sleep(std::chrono::milliseconds(10))) return;
  }
  database_.DropDeleted();
  const bool is_short = database_.RoomForRecords() < database_.UsedBytes() / 4;
  const double tolerated = is_short ? kGarbageShareMaxIfShort : kGarbageShareMax;
  Empty(FilesAbove(database_, erase ? 0 : tolerated));
}

// Works in steps that fit the free space. Each step makes room for a larger one.
void Reclaimer::Empty(std::vector<BlobFile> files) {
  while (!files.empty()) {
    const uint64_t spare = database_.SpareBytes();
    const uint64_t room = database_.RoomForCopies();
    std::set<uint64_t> step;
    uint64_t live_bytes = 0;
    for (const BlobFile& file : files) {
      const uint64_t with_file = live_bytes + file.total_blob_bytes - file.garbage_blob_bytes;
      if (with_file > (step.empty() ? spare : room)) continue;
      live_bytes = with_file;
      step.insert(file.blob_file_number);
    }
    if (step.empty())
      throw sdk::Error(CHR_E_NO_SPACE, "no room to copy the live payloads of " + files[0].blob_file_name);
    std::erase_if(files, [&step](const BlobFile& file) { return step.contains(file.blob_file_number); });
    database_.EmptyBlobFiles(std::move(step), live_bytes);
  }
}

void Reclaimer::Run() {
  constexpr std::chrono::seconds kInterval{1};
  constexpr std::chrono::seconds kBackoffMax{600};
  for (const BlobFile& file : FilesAbove(database_, kGarbageShareMax)) AddGarbage(file.garbage_blob_bytes);
  bool erase = false;
  auto backoff = kInterval;
  std::chrono::seconds until_retry{0};
  uint64_t garbage_at_failure = 0;
  while (Sleep(kInterval) && !database_.poisoned()) {
    used_bytes_ = database_.UsedBytes();
    erase = TakeDueErasure() || erase;
    until_retry -= kInterval;
    // A large deletion ends the backoff: it may have removed the cause, and a full disk waits for its space.
    if (until_retry.count() > 0 && garbage_bytes_ - garbage_at_failure <= used_bytes_ / 16) continue;
    if (!erase && !IsDue()) continue;
    const uint64_t garbage = garbage_bytes_.exchange(0);
    try {
      Reclaim(erase);
      erase = false;
      backoff = until_retry = kInterval;
    } catch (const std::exception& error) {
      garbage_bytes_ += garbage;
      garbage_at_failure = garbage;
      backoff = until_retry = std::min(2 * backoff, kBackoffMax);
      if (Sleep({})) host_.Warn(std::string("the space of deleted records cannot be freed now: ") + error.what());
    }
  }
}

}  // namespace chronik_log_rocksdb
