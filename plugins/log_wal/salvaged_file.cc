// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/salvaged_file.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "plugins/log_wal/format.h"

namespace chronik_log_wal {

int SalvagedFile::ReadAt(uint64_t position, void* out, size_t size) {
  if (!HasBadBlock(position, size)) {
    if (const int error = file_->ReadAt(position, out, size); error != EIO) return error;
  }
  for (size_t done = 0; done < size;) {
    const size_t step = std::min<uint64_t>(size - done, kFrameAlign - (position + done) % kFrameAlign);
    if (const int error = ReadInBlock(position + done, static_cast<uint8_t*>(out) + done, step)) return error;
    done += step;
  }
  return 0;
}

bool SalvagedFile::HasBadBlock(uint64_t position, uint64_t size) const {
  const auto next = bad_blocks_.lower_bound(position / kFrameAlign);
  return next != bad_blocks_.end() && *next * kFrameAlign < position + size;
}

int SalvagedFile::ReadInBlock(uint64_t position, uint8_t* out, size_t size) {
  if (!HasBadBlock(position, size)) {
    for (int attempt = 0; attempt < kAttempts; ++attempt) {
      if (const int error = file_->ReadAt(position, out, size); error != EIO) return error;
    }
    if (bad_blocks_.size() == kBadBlocksMax) return EIO;
    bad_blocks_.insert(position / kFrameAlign);
  }
  std::memset(out, 0, size);
  return 0;
}

}  // namespace chronik_log_wal
