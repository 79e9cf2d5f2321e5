// SPDX-License-Identifier: Apache-2.0
// Writes entries straight to the end of one segment, for an append by reference. `.log` is written in whole blocks, so
// that it can bypass the page cache: its last partial block is written again, and the new end is padded with zeros.
#pragma once

#include <sys/uio.h>

#include <cstdint>
#include <vector>

#include "plugins/log_wal/file_system.h"
#include "plugins/log_wal/segment.h"

namespace chronik_log_wal {

// Call Open, Add, Write and the syncs in this order, with the group's flush_mutex held. Errors are errno values.
class SegmentAppender {
 public:
  explicit SegmentAppender(const Segment& segment);

  // EBADMSG: the end of the segment is damaged.
  int Open(FileSystem& fs, UnsyncedFiles& unsynced, bool uncached);
  // Returns the segment as it will be with these entries, once they are synced. They must outlive Write.
  SegmentPtr Add(const std::vector<Entry>& entries);
  int Write();
  // After both, the segment is durable, but for its directory entries and for rows that the journal has or is to get.
  // They may run at the same time.
  int SyncLog();
  int SyncRows();
  bool SyncsRows() const { return syncs_rows_ || !grown_.held_open; }  // false: SyncRows does nothing

  const FilePtr& log() const { return log_; }
  uint64_t log_bytes() const { return grown_.log_bytes; }

 private:
  int ReadLastBlock(FileSystem& fs);
  Buffer CopyLastBlock() const;

  Segment grown_;
  const uint64_t old_rows_;
  const bool has_last_block_;
  const bool syncs_rows_;
  uint64_t old_log_bytes_ = 0;
  FilePtr log_;
  FilePtr rix_;
  Buffer head_;               // what `.log` has of the first block to write
  std::vector<iovec> parts_;  // `head_` and the payloads
  ByteWriter rows_;
  SegmentPtr latest_;  // that Add returned
};

}  // namespace chronik_log_wal
