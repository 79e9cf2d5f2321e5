// SPDX-License-Identifier: Apache-2.0
// Notes up to which frame each lane has synced its journal. Nothing in the journal tells that of its last frame, so
// damage there could look like a torn write, and a start would drop a commit that was acknowledged.
//
// No commit waits for a sync of this file, and while frames follow each other it needs none: each proves the one before
// it. It is evidence only: a note that is missing or old is no error. FORMAT.md has the bytes.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "plugins/log_wal/file_system.h"
#include "plugins/log_wal/lane_table.h"

namespace chronik_log_wal {

class Receipts {
 public:
  struct Found {
    std::map<uint64_t, uint64_t> sequences;  // of the last synced frame, by the id of its journal file
    uint64_t complete_run = 0;               // no write of this run is lost, as the page cache is the same; 0: none
  };

  Receipts(FileSystem& fs, std::string directory) : fs_(fs), directory_(std::move(directory)) {}

  Found Read() const;
  // Before the lanes start. `complete_run` is 0 if a later start must not rely on this one's notes of what was lost.
  void Open(uint64_t complete_run);
  // On the lane's thread, before the operations of those frames complete.
  void Write(uint32_t lane, uint64_t file_id, uint64_t sequence);
  // Returns whether the caller has to arrange for a Sync. It has not while an earlier one runs.
  bool ClaimSync() { return !syncs_.exchange(true); }
  void Sync();
  // A write or a sync of a log has failed, so the page cache may lose bytes while the machine keeps running.
  void Revoke();

 private:
  // The last content of a slot. A failed sync may drop it from the page cache, and then it is written again.
  struct Slot {
    Mutex mutex;
    uint64_t key = 0;
    uint64_t value = 0;
  };

  std::string path() const { return directory_ + "/receipts"; }
  void SetSlot(size_t slot, uint64_t key, uint64_t value);
  void WriteAgain(size_t slot);
  void WriteSlot(size_t slot, uint64_t key, uint64_t value);

  FileSystem& fs_;
  const std::string directory_;
  FilePtr file_;  // null if it could not be created, as on a full disk
  std::atomic<bool> syncs_{false};
  std::array<Slot, 1 + kLanesMax> slots_;  // the stamp, then the lanes
  bool sync_has_failed_ = false;
  bool name_is_synced_ = false;
};

}  // namespace chronik_log_wal
