// SPDX-License-Identifier: Apache-2.0
// Pins written segment files until they are synced. Linux records a write-back error in the inode, and may evict
// the inode of a closed file; an fdatasync after reopening would then succeed although data was lost.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

#include "plugins/log_wal/file_system.h"

namespace chronik_log_wal {

// Thread-safe.
class UnsyncedFiles {
 public:
  struct Held {
    std::shared_ptr<void> log;
    std::shared_ptr<void> rix;
  };

  explicit UnsyncedFiles(size_t segments_max) : segments_max_(segments_max) {}

  // The files are pinned as long as the result lives. Null if too many are: the caller must then write them back
  // before it closes them.
  std::shared_ptr<const Held> Hold(FileSystem& fs, const FilePtr& log, const FilePtr& rix) {
    Held pins;
    if (segments_->fetch_add(1) < segments_max_) pins = {fs.Pin(log), fs.Pin(rix)};
    if (!pins.log || !pins.rix) {
      segments_->fetch_sub(1);
      return nullptr;
    }
    return {new Held(std::move(pins)), [segments = segments_](const Held* held) {
              delete held;
              segments->fetch_sub(1);
            }};
  }

 private:
  const size_t segments_max_;
  // Shared, as a reader may keep a segment beyond the life of the store.
  const std::shared_ptr<std::atomic<size_t>> segments_ = std::make_shared<std::atomic<size_t>>(0);
};

}  // namespace chronik_log_wal
