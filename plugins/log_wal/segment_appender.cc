// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/segment_appender.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <memory>
#include <utility>

namespace chronik_log_wal {
namespace {

// iovec has no const variant; the bytes are only read.
iovec PartOf(const uint8_t* data, size_t size) {
  return {const_cast<uint8_t*>(data), size};  // NOLINT(cppcoreguidelines-pro-type-const-cast)
}

}  // namespace

SegmentAppender::SegmentAppender(const Segment& segment)
    : grown_(segment),
      old_rows_(segment.rows),
      has_last_block_(segment.only_rows_unsynced),
      syncs_rows_(segment.fresh || (segment.unsynced && !segment.only_rows_unsynced)),
      head_(std::exchange(grown_.last_block, {})) {
  grown_.fresh = false;
  grown_.unsynced = true;
  grown_.only_rows_unsynced = false;
}

int SegmentAppender::Open(FileSystem& fs, UnsyncedFiles& unsynced, bool uncached) {
  const std::string log_path = grown_.path + ".log";
  if (const int error = uncached ? fs.OpenUncached(log_path, &log_) : fs.Open(log_path, true, &log_)) return error;
  if (const int error = fs.Open(grown_.path + ".rix", true, &rix_)) return error;
  if (!has_last_block_) {
    if (const int error = ReadLastBlock(fs)) return error;
  }
  old_log_bytes_ = grown_.log_bytes;
  if (head_.size() > 0) parts_.push_back(PartOf(head_.data(), head_.size()));
  if (!grown_.held_open) grown_.held_open = unsynced.Hold(fs, log_, rix_);
  return 0;
}

int SegmentAppender::ReadLastBlock(FileSystem& fs) {
  if (const int error = ReadLogEnd(*rix_, grown_, &grown_.log_bytes)) return error;
  head_ = Buffer::Allocate(grown_.log_bytes % kFrameAlign);
  if (head_.size() == 0) return 0;
  FilePtr readable;
  if (const int error = fs.Open(grown_.path + ".log", false, &readable)) return error;
  return ReadStored(*readable, grown_.log_bytes - head_.size(), head_.writable(), head_.size());
}

SegmentPtr SegmentAppender::Add(const std::vector<Entry>& entries) {
  for (const Entry& entry : entries) {
    const Row row{entry.meta, grown_.log_bytes, grown_.log_bytes, {}};
    Extend(grown_, row);
    EncodeRow(row, grown_, rows_);
    if (entry.payload.size() > 0) parts_.push_back(PartOf(entry.payload.data(), entry.payload.size()));
  }
  latest_ = std::make_shared<Segment>(grown_);
  return latest_;
}

Buffer SegmentAppender::CopyLastBlock() const {
  Buffer block = Buffer::Allocate(grown_.log_bytes % kFrameAlign);
  size_t missing = block.size();
  for (auto part = parts_.rbegin(); missing > 0; ++part) {
    const size_t step = std::min(missing, part->iov_len);
    missing -= step;
    std::memcpy(block.writable() + missing, static_cast<const uint8_t*>(part->iov_base) + part->iov_len - step, step);
  }
  return block;
}

int SegmentAppender::Write() {
  static constexpr std::array<uint8_t, kFrameAlign> kZeros{};
  latest_->last_block = CopyLastBlock();
  latest_->only_rows_unsynced = true;
  const uint64_t padded_end = AlignUp(grown_.log_bytes);
  if (padded_end > grown_.log_bytes) parts_.push_back(PartOf(kZeros.data(), padded_end - grown_.log_bytes));
  int error = log_->WriteEagerly(old_log_bytes_ - head_.size(), parts_);
  if (error == 0) error = rix_->WriteAt(old_rows_ * kRowBytes, rows_.out().data(), rows_.out().size());
  // The entries go to the journal instead, which may need the space.
  if (IsFull(error)) (void)log_->Truncate(old_log_bytes_);
  if (error == 0) error = CutOffAt(*log_, padded_end);
  if (error == 0) error = CutOffAt(*rix_, grown_.rows * kRowBytes);
  return error;
}

int SegmentAppender::SyncLog() { return SyncError(log_->SyncData()); }

int SegmentAppender::SyncRows() {
  if (syncs_rows_) return SyncError(rix_->SyncData());
  // Linux may forget the write-back error of a closed file.
  return grown_.held_open ? 0 : SyncError(rix_->WriteBack(0, 0));
}

}  // namespace chronik_log_wal
