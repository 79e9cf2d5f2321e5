// SPDX-License-Identifier: Apache-2.0
// Notes up to which frame each lane has synced its journal. Nothing in the journal tells that of its last frame, so
// damage there would look like a torn write, and a start would drop a commit that was acknowledged.
//
// The file is never synced, so a note costs no operation of the disk. It is evidence only: a note that is missing or
// old is no error. FORMAT.md has the bytes.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "plugins/log_wal/file_system.h"

namespace chronik_log_wal {

class Receipts {
 public:
  struct Found {
    std::map<uint64_t, uint64_t> sequences;  // of the last synced frame, by the id of its journal file
    uint64_t complete_run = 0;               // no receipt of this run is lost, as the machine has kept running; 0: none
  };

  Receipts(FileSystem& fs, const std::string& directory) : fs_(fs), path_(directory + "/receipts") {}

  Found Read() const;
  // Before the lanes get operations.
  void Open(uint64_t run);
  // On the lane's thread, before the operations of those frames complete.
  void Write(uint32_t lane, uint64_t file_id, uint64_t sequence);

 private:
  void WriteSlot(size_t slot, uint64_t key, uint64_t value);

  FileSystem& fs_;
  const std::string path_;
  FilePtr file_;  // null if it could not be created, as on a full disk
};

}  // namespace chronik_log_wal
