// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/read_plan.h"

#include <algorithm>
#include <cstring>

namespace chronik_log_wal {
namespace {

// Takes the checksums of consecutive parts of a range. Mapped pages are in no cache of the CPU, whose own prefetching
// stops at the end of each page.
class RangeHasher {
 public:
  RangeHasher(const uint8_t* data, size_t size, bool mapped)
      : data_(data), prefetch_end_(mapped ? size : 0), step_bytes_(mapped ? kStepBytes : size) {}

  uint32_t Next(size_t size) {
    uint32_t crc = 0;
    for (const size_t end = at_ + size; at_ < end;) {
      const size_t step = std::min(end - at_, step_bytes_);
      const size_t wanted = std::min(at_ + step + kAheadBytes, prefetch_end_);
      for (; prefetched_ < wanted; prefetched_ += kLineBytes) __builtin_prefetch(data_ + prefetched_, 0, 2);
      crc = Crc32c(data_ + at_, step, crc);
      at_ += step;
    }
    return crc;
  }

 private:
  static constexpr size_t kStepBytes = 1536;
  static constexpr size_t kAheadBytes = 4096;
  static constexpr size_t kLineBytes = 64;

  const uint8_t* const data_;
  const size_t prefetch_end_;
  const size_t step_bytes_;
  size_t at_ = 0;
  size_t prefetched_ = kAheadBytes;
};

void Join(EntryMeta& joined, const EntryMeta& next) {
  joined.span = std::max(joined.span, 1U) + 1;
  joined.index = next.index;
  joined.max_timestamp = std::max(joined.max_timestamp, next.max_timestamp);
  joined.offset_count += next.offset_count;
  joined.size += next.size;
}

}  // namespace

ReadPlan::ReadPlan(Limits limits) : limits_(limits) {
  const uint64_t most = limits.join_bytes_min > 0 ? kRowsMax : kEntriesMax;
  limits_.max_rows = limits.max_rows == 0 ? most : std::min(limits.max_rows, most);
}

bool ReadPlan::MayJoin(const Row& row) const {
  return limits_.join_bytes_min > 0 && row.meta.size >= limits_.join_bytes_min && row.meta.offset_count > 0 &&
         row.meta.span == 0 && row.beside.size() == 0;
}

bool ReadPlan::JoinsLast(const EntryMeta& next) const {
  return last_may_join_ && next.term == last().term && next.kind == last().kind &&
         next.offset_count <= UINT32_MAX - last().offset_count && next.size <= UINT32_MAX - last().size;
}

bool ReadPlan::Add(const Row& row) {
  if (!empty() && (bytes_ + row.meta.size > limits_.max_bytes || rows_ == limits_.max_rows)) return false;
  const bool may_join = MayJoin(row);
  if (may_join && JoinsLast(row.meta)) {
    Join(pieces_.back().meta, row.meta);
  } else if (pieces_.size() < kEntriesMax) {
    pieces_.push_back(row);
  } else {
    return false;
  }
  last_may_join_ = may_join;
  ++rows_;
  bytes_ += row.meta.size;
  if (row.beside.size() > 0) return true;
  stored_bytes_ += row.meta.size;
  checksums_.push_back({row.meta.size, row.meta.crc});
  return true;
}

bool ReadPlan::MatchesChecksums(const uint8_t* stored, bool mapped) const {
  RangeHasher hasher(stored, stored_bytes_, mapped);
  for (const Checksum& checksum : checksums_) {
    if (hasher.Next(checksum.size) != checksum.crc) return false;
  }
  return std::ranges::all_of(pieces_, [](const Row& piece) {
    return piece.beside.size() == 0 || Crc32c(piece.beside.data(), piece.meta.size) == piece.meta.crc;
  });
}

void ReadPlan::AppendEntries(Buffer all, std::vector<Entry>* out) const {
  size_t stored_at = 0;
  size_t beside_at = stored_bytes_;
  for (const Row& piece : pieces_) {
    const bool beside = piece.beside.size() > 0;
    if (beside) std::memcpy(all.writable() + beside_at, piece.beside.data(), piece.meta.size);
    size_t& at = beside ? beside_at : stored_at;
    out->push_back({piece.meta, all.Slice(at, piece.meta.size)});
    at += piece.meta.size;
  }
}

}  // namespace chronik_log_wal
