// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/journal_pool.h"

#include <algorithm>
#include <cerrno>
#include <cinttypes>
#include <cstdio>
#include <cstring>
#include <utility>

#include "plugins/log_wal/store.h"

namespace chronik_log_wal {
namespace {

// Kept of what comes back. With one a lane too many would be deleted while a lane waits for the next to be made: under
// load each lane has one asked for and one on its way back.
constexpr size_t kFreeFilesPerLane = 2;
constexpr size_t kLanesWithFullSizeMax = 8;
constexpr uint64_t kFirstFileBytes = 4ull << 20;   // of a lane that finds none prepared, so that it may start at once
constexpr uint64_t kFillStepBytes = 256ull << 10;  // between syncs, as the disk is shared with the lanes

}  // namespace

int JournalFile::ZeroUpTo(uint64_t end) {
  static const std::vector<char> kZeros(128 << 10, 0);
  while (ready < end) {
    const uint64_t step = std::min<uint64_t>(kZeros.size(), end - ready);
    if (const int error = file->WriteAt(ready, kZeros.data(), step)) return error;
    ready += step;
  }
  return 0;
}

int JournalFile::AllocateUpTo(uint64_t end) {
  if (end <= ready) return 0;
  const int error = file->Allocate(end);
  if (error == EOPNOTSUPP) return ZeroUpTo(end);
  if (error != 0) return error;
  ready = end;
  return 0;
}

void JournalPool::AddLane() {
  const std::scoped_lock lock(mutex_);
  ++lanes_;
}

std::string JournalPool::NewName() {
  char name[32];
  std::snprintf(name, sizeof name, "/free-%016" PRIx64, store_.NextFileId());  // unlike any that an earlier run left
  return store_.journal_directory() + name;
}

// With many lanes, full-sized files would take gigabytes for hardly any data. A lane then earns its size by what it
// writes. A retired file costs syncs for each of its groups, so many groups earn a larger file, too.
uint64_t JournalPool::FileBytesFor(uint64_t written_bytes, size_t groups, uint64_t reserve) {
  const uint64_t usual = store_.options().journal_file_bytes;
  uint64_t free = 0;
  (void)store_.fs().FreeBytes(store_.options().directory, &free);
  const std::scoped_lock lock(mutex_);
  // A file can go only once its entries are in segments, so the journal must leave room for those.
  const uint64_t most = std::min(usual, std::max(kFirstFileBytes, AlignUp(free / 8 / std::max<size_t>(lanes_, 1))));
  if (lanes_ <= kLanesWithFullSizeMax) return most;
  const uint64_t earned = std::max<uint64_t>({usual / 64, written_bytes / 4, groups * (usual / 256)});
  return std::min(most, AlignUp(earned + reserve));
}

int JournalPool::Take(JournalFile* out, uint64_t wanted, bool to_begin) {
  const uint64_t usual = store_.options().journal_file_bytes;
  bool fresh = true;
  {
    const std::scoped_lock lock(mutex_);
    if (asked_ > 0) --asked_;
    // A start reads a file to its end, so a lane that may stay idle does not begin in a large one.
    if (!free_.empty() && out->size <= usual && !(to_begin && usual > kFirstFileBytes)) {
      out->path = std::move(free_.back().path);
      out->file = std::move(free_.back().file);
      out->used_since = free_.back().used_since;
      out->header.is_recycled = free_.back().is_recycled;
      free_.pop_back();
      fresh = false;
    } else {
      out->path = NewName();
    }
  }
  if (!out->file) {
    const auto open = [&] { return store_.fs().OpenUncached(out->path, &out->file); };
    if (const int error = store_.ballast().WithRoom(open)) return error;
  }
  // Old frames serve as well as zeros: their file id is another one.
  if (const int error = out->file->Size(&out->ready)) return error;
  if (!fresh) wanted = usual;
  if (fresh && to_begin) wanted = std::min(wanted, kFirstFileBytes);
  out->size = std::max({out->size, wanted, out->ready});
  return fresh && to_begin ? out->ZeroUpTo(out->size) : 0;
}

void JournalPool::PrepareSoon() {
  {
    const std::scoped_lock lock(mutex_);
    ++asked_;
    if (preparing_ || free_.size() >= asked_) return;
    preparing_ = true;
  }
  if (store_.PostBlocking([this] { Prepare(); })) return;
  const std::scoped_lock lock(mutex_);
  preparing_ = false;
}

void JournalPool::Prepare() {
  for (;;) {
    {
      const std::scoped_lock lock(mutex_);
      if (free_.size() >= asked_ || stopping_.load() || store_.fatal()) {
        preparing_ = false;
        return;
      }
    }
    FreeFile made{NewName(), nullptr, UINT64_MAX};
    const int error = Fill(&made);
    if (error != 0) (void)store_.fs().Remove(made.path);
    const std::scoped_lock lock(mutex_);
    if (error == 0) {
      free_.push_back(std::move(made));
    } else {
      // The lane goes without, and meets the trouble itself if it lasts.
      asked_ = 0;
    }
  }
}

int JournalPool::Fill(FreeFile* out) {
  if (store_.LacksHeadroom(store_.options().journal_file_bytes)) return ENOSPC;
  JournalFile made;
  if (const int error = store_.fs().OpenUncached(out->path, &made.file)) return error;
  const uint64_t size = store_.options().journal_file_bytes;
  while (made.ready < size) {
    if (stopping_.load() || store_.fatal()) return ECANCELED;
    if (const int error = made.ZeroUpTo(std::min(size, made.ready + kFillStepBytes))) return error;
    if (const int error = made.file->SyncData()) return error;
  }
  out->file = std::move(made.file);
  return 0;
}

void JournalPool::DiscardUsed() {
  const std::scoped_lock lock(mutex_);
  ++epoch_;
  std::erase_if(free_, [this](const FreeFile& file) {
    if (file.used_since < epoch()) discarded_.push_back(file.path);
    return file.used_since < epoch();
  });
}

int JournalPool::RemoveDiscarded() {
  std::erase_if(discarded_, [this](const std::string& path) { return store_.fs().Remove(path) == 0; });
  return discarded_.empty() ? 0 : EBUSY;
}

int JournalPool::GiveBack(const JournalFile& file) {
  std::string name;
  {
    const std::scoped_lock lock(mutex_);
    if (!file.has_bad_block && file.used_since >= epoch() && file.size == store_.options().journal_file_bytes &&
        free_.size() < kFreeFilesPerLane * lanes_)
      name = NewName();
  }
  FileSystem& fs = store_.fs();
  const int renamed = name.empty() ? 0 : fs.Rename(file.path, name);
  if (renamed != 0 && !IsFull(renamed)) return renamed;
  if (IsFull(renamed)) name.clear();  // a removal needs no space
  if (const int error = name.empty() ? fs.Remove(file.path) : 0) return error;
  if (const int error = fs.SyncDirectory(store_.journal_directory())) return error;
  if (name.empty()) return 0;
  const std::scoped_lock lock(mutex_);
  free_.push_back({std::move(name), file.file, file.used_since, true});
  return 0;
}

}  // namespace chronik_log_wal
