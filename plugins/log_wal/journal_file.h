// SPDX-License-Identifier: Apache-2.0
// One file of a lane's journal.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "plugins/log_wal/file_system.h"
#include "plugins/log_wal/format.h"

namespace chronik_log_wal {

struct JournalFile {
  std::string path;
  FilePtr file;
  FileHeader header;
  uint64_t size = 0;              // what it may grow to
  uint64_t ready = 0;             // [0, ready) is allocated and may be overwritten
  std::set<uint64_t> groups;      // whose records it holds
  uint64_t referenced_bytes = 0;  // of payloads that its records refer to
  bool asked_for_next = false;
  bool has_bad_block = false;        // a start could not read all of it, so it is not recycled
  uint64_t used_since = UINT64_MAX;  // JournalPool::epoch at the first frame ever written to it, of any use
  uint64_t retirement = 0;           // it is the n-th that the flusher got in this run

  explicit operator bool() const { return file != nullptr; }
  // Fills it with zeros, so that small writes cost the disk no more than their bytes. An errno.
  int ZeroUpTo(uint64_t end);
  // Only takes the room, which is cheaper where large writes follow. An errno.
  int AllocateUpTo(uint64_t end);
};

}  // namespace chronik_log_wal
