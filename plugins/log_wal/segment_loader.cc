// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/segment_loader.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "plugins/log_wal/flipped_bit.h"
#include "plugins/log_wal/packed.h"
#include "plugins/log_wal/salvaged_file.h"

namespace chronik_log_wal {
namespace {

// Readers do not correct a row, so it is still repaired.
bool DecodeWithOneBitFlipped(std::array<uint8_t, kRowBytes> raw, Row* out) {
  return CorrectFlippedBit(raw) && DecodeRow(raw.data(), out);
}

}  // namespace

std::map<uint64_t, SegmentFiles> FindSegments(const std::vector<std::string>& names, uint64_t incarnation) {
  std::map<uint64_t, SegmentFiles> found;
  for (std::string name : names) {
    SegmentFiles files{.has_index = !name.ends_with(".log")};
    if (!files.has_index) name.replace(name.size() - 3, 3, "rix");
    uint64_t its_incarnation = 0;
    uint64_t first = 0;
    if (ParseSegmentName(name, &its_incarnation, &first, &files.generation) && its_incarnation == incarnation)
      found[first] = std::max(found[first], files);
  }
  return found;
}

int SegmentLoader::Open() {
  FilePtr log;
  uint64_t rix_bytes = 0;
  const int log_opened = fs_.Open(segment_.path + ".log", false, &log);
  segment_.lacks_log = log_opened == ENOENT && counts_lost_payloads_;
  if (!segment_.lacks_log) {
    if (log_opened != 0) return log_opened == ENOENT ? 0 : log_opened;
    if (const int error = log->Size(&log_file_bytes_)) return error;
  }
  const int opened = fs_.Open(segment_.path + ".rix", false, &rix_);
  segment_.lacks_index = opened == ENOENT;
  if (opened != 0) return opened == ENOENT ? 0 : opened;
  rix_ = std::make_shared<SalvagedFile>(std::move(rix_));
  if (const int error = rix_->Size(&rix_bytes)) return error;
  stored_rows_ = rix_bytes / kRowBytes;
  if (segment_.generation == 0 || stored_rows_ == 0) return 0;
  segment_.packed_bytes = rix_bytes + log_file_bytes_;
  const uint64_t backed_bytes = counts_lost_payloads_ ? UINT64_MAX : log_file_bytes_;
  if (const int error = LoadPacked(*rix_, rix_bytes, backed_bytes, &segment_, &packed_terms_)) return error;
  if (segment_.blocks) return 0;
  uint64_t first_word = 0;
  if (const int error = rix_->ReadAt(0, &first_word, sizeof first_word)) return error;
  if (!IsPacked(first_word)) return 0;
  const int error = FindBlocks(*rix_, rix_bytes, &segment_);
  stored_rows_ = std::exchange(segment_.rows, 0);
  return error;
}

int SegmentLoader::Load(uint64_t end) {
  if (segment_.blocks) segment_.journaled.reset();
  if ((!rix_ && !segment_.lacks_index) || end <= segment_.first_index) {
    segment_.rows = 0;
    return 0;
  }
  if (segment_.rows > 0) return ShortenPacked(end);
  const int error = LoadRows(segment_.journaled ? std::min(end, segment_.journaled->first_index()) : end);
  if (segment_.journaled) AddJournaledRows(end);
  return error;
}

bool SegmentLoader::has_leftovers() const {
  if (segment_.blocks) return is_shortened_;
  const bool ends = log_file_bytes_ == segment_.log_bytes || log_file_bytes_ == AlignUp(segment_.log_bytes);
  return !ends || stored_rows_ > segment_.rows;
}

// If the rows at the cut are damaged, the segment seems smaller than it is, because retention deletes what is too
// large.
int SegmentLoader::ShortenPacked(uint64_t end) {
  if (end <= segment_.last_index()) {
    Cut cut;
    if (const int error = ReadCut(fs_, segment_, end, &cut); error != 0 && error != EBADMSG) return error;
    ShortenTo(segment_, end, cut);
    is_shortened_ = true;
    segment_.next_offset = cut.next_offset;
  }
  for (size_t i = 0; i < packed_terms_.size() && packed_terms_[i].first_index < end; ++i) {
    if (i > 0) runs_.back().last_index = packed_terms_[i].first_index - 1;
    runs_.push_back({packed_terms_[i], segment_.last_index()});
  }
  return 0;
}

// EBADMSG: the row is damaged. One whose payload is missing gets an index behind every end.
int SegmentLoader::Probe(uint64_t number, Row* out) {
  if (segment_.blocks) {
    if (std::exchange(block_number_, number / kPackedRows) != number / kPackedRows) {
      const int error = ReadBlock(*rix_, *segment_.blocks, block_number_, &block_);
      if (error != 0 && error != EBADMSG) return error;
      block_.resize(kPackedRows);
    }
    *out = block_[number % kPackedRows];
  } else {
    std::array<uint8_t, kRowBytes> raw{};
    if (const int error = rix_->ReadAt(number * kRowBytes, raw.data(), raw.size())) return error;
    if (!DecodeRow(raw.data(), out)) {
      if (!DecodeWithOneBitFlipped(raw, out)) return EBADMSG;
      segment_.closed = true;
    }
  }
  if (!out->meta.IsPossible() || out->meta.first_index() < segment_.first_index + number) return EBADMSG;
  const uint64_t stored = out->meta.size - out->beside.size();
  if (stored <= log_file_bytes_ && out->stored_at <= log_file_bytes_ - stored) return 0;
  if (counts_lost_payloads_) {
    segment_.closed = true;
  } else {
    out->meta.index = UINT64_MAX;
  }
  return 0;
}

// The last row is tried first, since it nearly always satisfies `is_before`.
int SegmentLoader::Bisect(const std::function<bool(const EntryMeta&)>& is_before, uint64_t high, uint64_t* low) {
  if (Row last; *low < high && Probe(high - 1, &last) == 0 && is_before(last.meta)) *low = high;
  return BisectRows([this](uint64_t number, Row* out) { return Probe(number, out); }, is_before, high, low);
}

int SegmentLoader::LoadRows(uint64_t end) {
  const uint64_t stored_rows = std::min(stored_rows_, end - std::min(end, segment_.first_index));
  segment_.first_offset = -1;
  if (const int error = Bisect([end](const EntryMeta& meta) { return meta.index < end; }, stored_rows, &segment_.rows))
    return error;
  if (segment_.rows > 0) {
    Row last;
    if (const int error = Probe(segment_.rows - 1, &last)) return error;
    segment_.skipped = last.meta.index + 1 - segment_.first_index - segment_.rows;
    segment_.next_offset = last.meta.next_offset();
    segment_.log_bytes = last.position + last.meta.size;
    segment_.max_timestamp = last.timestamp_bound;
    if (const int error = FindTerms(last)) return error;
  }
  if (const int error = AddDamagedRows(stored_rows, end)) return error;
  if (segment_.max_timestamp == kUnknownTimestamp)
    segment_.older_timestamp = std::make_shared<std::atomic<int64_t>>(std::exchange(segment_.max_timestamp, -1));
  return 0;
}

int SegmentLoader::FindTerms(const Row& last) {
  for (uint64_t number = 0; number < segment_.rows;) {
    Row first;
    const int error = Probe(number++, &first);
    if (error != 0 && error != EBADMSG) return error;
    if (error != 0 || first.meta.index > last.meta.index) continue;
    if (number == 1) segment_.first_offset = first.meta.base_offset;
    const auto is_same = [&](const EntryMeta& meta) {
      return meta.term == first.meta.term && meta.index <= last.meta.index;
    };
    Row end;
    // Compaction leaves many short runs, so the search widens step by step.
    for (uint64_t high = number, step = first.meta.term == last.meta.term ? segment_.rows : 2;
         number == high && high < segment_.rows; step *= 16) {
      high = std::min(number + step, segment_.rows);
      if (const int failed = Bisect(is_same, high, &number)) return failed;
    }
    if (const int failed = Probe(number - 1, &end)) return failed;
    runs_.push_back({{first.meta.term, first.meta.first_index(), first.meta.base_offset}, end.meta.index});
  }
  return 0;
}

// Damaged rows at the end stand for the entries up to `end`, and so do payloads whose rows are lost. With neither, a
// whole segment is missing.
int SegmentLoader::AddDamagedRows(uint64_t stored_rows, uint64_t end) {
  const uint64_t missing = end - std::min(end, segment_.last_index() + 1);
  if (missing == 0) return 0;
  if (segment_.rows < stored_rows) {
    Row next;
    if (const int error = Probe(segment_.rows, &next); error != EBADMSG) return error;
  } else if (stored_rows > 0 &&
             (log_file_bytes_ == segment_.log_bytes || log_file_bytes_ == AlignUp(segment_.log_bytes))) {
    return 0;
  }
  // With gaps there are fewer rows than indexes, but hardly any row is without a payload.
  const uint64_t rows = std::min(missing, stored_rows - segment_.rows + (segment_.blocks ? 0 : log_file_bytes_) + 1);
  segment_.rows += rows;
  segment_.skipped += missing - rows;
  segment_.next_offset = -1;
  segment_.max_timestamp = kUnknownTimestamp;
  segment_.closed = true;
  return 0;
}

void SegmentLoader::AddJournaledRows(uint64_t end) {
  for (const Row& row : segment_.journaled->rows) {
    const bool follows =
        row.meta.index == segment_.last_index() + 1 && (segment_.next_offset < 0 || row.position == segment_.log_bytes);
    const bool is_lost = row.position + row.meta.size > log_file_bytes_;
    if (!follows || row.meta.index >= end || (is_lost && !counts_lost_payloads_)) return;
    segment_.closed |= is_lost;
    Extend(segment_, row);
    if (runs_.empty() || runs_.back().begin.term != row.meta.term)
      runs_.push_back({{row.meta.term, row.meta.index, row.meta.base_offset}, 0});
    runs_.back().last_index = row.meta.index;
  }
}

}  // namespace chronik_log_wal
