// SPDX-License-Identifier: Apache-2.0
// Reads around bad blocks. A block that fails with EIO again and again reads as zeros, so that checksums confine the
// damage to what the block held.
#pragma once

#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "plugins/log_wal/file_system.h"

namespace chronik_log_wal {

// For one thread.
class SalvagedFile final : public File {
 public:
  // Enough that a disk which fails one read in five never seems damaged.
  static constexpr int kAttempts = 12;
  // With more, the disk is at fault rather than a block, and reads fail with EIO.
  static constexpr size_t kBadBlocksMax = 16;

  explicit SalvagedFile(FilePtr file) : file_(std::move(file)) {}

  int ReadAt(uint64_t position, void* out, size_t size) override;
  // Among those that were read so far.
  bool HasBadBlock(uint64_t position, uint64_t size) const;

  int WriteAt(uint64_t position, std::vector<iovec>& parts) override { return file_->WriteAt(position, parts); }
  int SyncData() override { return file_->SyncData(); }
  int Truncate(uint64_t size) override { return file_->Truncate(size); }
  int Size(uint64_t* out) override { return file_->Size(out); }

 private:
  int ReadInBlock(uint64_t position, uint8_t* out, size_t size);

  const FilePtr file_;
  std::set<uint64_t> bad_blocks_;  // by number
};

}  // namespace chronik_log_wal
