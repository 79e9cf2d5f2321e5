// SPDX-License-Identifier: Apache-2.0
// Journal files that no lane uses: those to be recycled, and new ones filled with zeros in the background. Overwriting
// a file costs a sync half of what growing one does, and a sync waits for whatever else is dirty in its file; so a file
// is filled before a lane gets it.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

#include "plugins/log_wal/journal_file.h"
#include "plugins/log_wal/threads.h"

namespace chronik_log_wal {

class Store;

class JournalPool {
 public:
  explicit JournalPool(Store& store) : store_(store) {}

  // The free files of an earlier run, which may hold deleted entries.
  void DiscardFound(std::vector<std::string> paths) { discarded_ = std::move(paths); }
  void AddLane();
  // The size of the next file of a lane that has written so much and holds so many groups: journal_file_bytes, or less.
  uint64_t FileBytesFor(uint64_t written_bytes, size_t groups, uint64_t reserve);
  // A file for a lane to write next, under a name that recovery does not look at, for at least out->size bytes. A new
  // one has `wanted` bytes; with `to_begin` it is small, but filled. An errno; out->path is set in any case.
  int Take(JournalFile* out, uint64_t wanted, bool to_begin);
  // Somebody will Take soon.
  void PrepareSoon();
  bool has_free() {
    const std::scoped_lock lock(mutex_);
    return !free_.empty();
  }
  // What it held is elsewhere. An errno.
  int GiveBack(const JournalFile& file);
  // Begins a new epoch: files with frames of an earlier one are removed instead of recycled.
  void DiscardUsed();
  int RemoveDiscarded();  // an errno
  uint64_t epoch() const { return epoch_.load(); }
  void Stop() { stopping_.store(true); }  // preparing ends soon

 private:
  struct FreeFile {
    std::string path;
    FilePtr file;  // stays open, so that a lane needs no new descriptor
    uint64_t used_since = 0;
    bool is_recycled = false;
  };

  std::string NewName();
  void Prepare();
  int Fill(FreeFile* out);

  Store& store_;
  Mutex mutex_;
  std::vector<FreeFile> free_;
  std::vector<std::string> discarded_;  // the flusher's own
  size_t lanes_ = 0;
  size_t asked_ = 0;  // for files that were not taken yet
  bool preparing_ = false;
  std::atomic<uint64_t> epoch_{1};  // 0 stands for all earlier runs
  std::atomic<bool> stopping_{false};
};

}  // namespace chronik_log_wal
