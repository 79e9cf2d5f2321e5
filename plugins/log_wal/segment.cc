// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/segment.h"

#include <algorithm>
#include <cerrno>
#include <cinttypes>
#include <cstdio>
#include <cstring>
#include <utility>

#include "plugins/log_wal/mutation.h"
#include "plugins/log_wal/packed.h"
#include "plugins/log_wal/read_plan.h"
#include "plugins/log_wal/salvaged_file.h"

namespace chronik_log_wal {
namespace {

// In seconds plus one, rounded up; 0 if it is unknown.
uint32_t EncodeTimestampBound(const Segment& segment) {
  const int64_t bound = segment.timestamp_bound();
  if (bound / 1000 + 2 > int64_t{UINT32_MAX}) return 0;
  return static_cast<uint32_t>((bound + 999) / 1000 + 1);
}

// Most reads need few rows, so a reader begins with one page of them and takes more as it goes on.
constexpr uint64_t kRowsAtFirst = 64;
constexpr uint64_t kRowsGrowthFactor = 8;
constexpr uint64_t kRowsAtOnce = 1024;
constexpr uint64_t kRowsSearchedInMemory = 512;

// What is written behind shares the disk with the journal. A frame that is to be committed waits for what the disk has
// already taken, so that is never more than this: a sync of 64 MiB at once would cost 100 ms.
constexpr uint64_t kPieceBytes = 1ull << 20;

}  // namespace

bool DecodeRow(const uint8_t* in, Row* out) {
  ByteReader r(in, kRowBytes);
  out->meta = GetEntryMeta(r);
  out->position = out->stored_at = r.Get<uint64_t>();
  const int64_t bound = r.Get<uint32_t>();
  out->timestamp_bound = bound == 0 ? kUnknownTimestamp : (bound - 1) * 1000;
  return r.Get<uint32_t>() == Crc32c(in, kRowBytes - 4);
}

void EncodeRow(const Row& row, const Segment& segment, ByteWriter& out) {
  const size_t start = out.out().size();
  PutEntryMeta(out, row.meta);
  out.Put(row.position);
  out.Put(EncodeTimestampBound(segment));
  out.Put(Crc32c(out.out().data() + start, out.out().size() - start));
}

// It is seldom longer, and to ask is far cheaper than to cut.
int CutOffAt(File& file, uint64_t end) {
  uint64_t size = 0;
  if (const int error = file.Size(&size)) return error;
  return size == end ? 0 : file.Truncate(end);
}

int ReadLogEnd(File& rix, const Segment& segment, uint64_t* end) {
  *end = 0;
  if (segment.rows == 0) return 0;
  uint8_t raw[kRowBytes];
  Row last;
  if (const int error = rix.ReadAt((segment.rows - 1) * kRowBytes, raw, kRowBytes)) return error;
  if (!DecodeRow(raw, &last)) return EBADMSG;
  *end = last.position + last.meta.size;
  return 0;
}

void Extend(Segment& segment, const Row& row, std::vector<chr_log_term>* terms) {
  if (segment.rows == 0) segment.first_offset = row.meta.base_offset;
  ++segment.rows;
  segment.skipped += row.meta.index - row.meta.first_index();
  segment.next_offset = row.meta.next_offset();
  if (row.meta.offset_count > 0) segment.max_timestamp = std::max(segment.max_timestamp, row.meta.max_timestamp);
  segment.log_bytes = row.position + row.meta.size;
  if (terms != nullptr && (terms->empty() || terms->back().term != row.meta.term))
    terms->push_back({row.meta.term, row.meta.first_index(), row.meta.base_offset});
}

int WritePayloads(File& log, uint64_t position, const std::vector<Entry>& entries) {
  std::vector<iovec> piece;
  uint64_t bytes = 0;
  for (size_t i = 0; i < entries.size(); ++i) {
    const Buffer& payload = entries[i].payload;
    if (payload.size() > 0) piece.push_back({const_cast<uint8_t*>(payload.data()), payload.size()});
    bytes += payload.size();
    if (bytes < kPieceBytes && i + 1 < entries.size()) continue;
    if (const int error = log.WriteAt(position, piece)) return error;
    if (bytes >= kPieceBytes) {
      if (const int error = log.WriteBack(position, bytes)) return SyncError(error);
    }
    position += bytes;
    bytes = 0;
    piece.clear();
  }
  return 0;
}

std::string SegmentPath(const std::string& directory, uint64_t incarnation, uint64_t first_index, uint32_t generation) {
  char name[64];
  if (generation == 0) {
    std::snprintf(name, sizeof name, "/%016" PRIx64 "-%020" PRIu64, incarnation, first_index);
  } else {
    std::snprintf(name, sizeof name, "/%016" PRIx64 "-%020" PRIu64 "-%08" PRIx32, incarnation, first_index, generation);
  }
  return directory + name;
}

bool ParseSegmentName(const std::string& name, uint64_t* incarnation, uint64_t* first_index, uint32_t* generation) {
  *generation = 0;
  const int found =
      std::sscanf(name.c_str(), "%16" SCNx64 "-%20" SCNu64 "-%8" SCNx32, incarnation, first_index, generation);
  return found >= 2 && SegmentPath("", *incarnation, *first_index, *generation) + ".rix" == "/" + name;
}

int RestoreRows(FileSystem& fs, const Segment& segment) {
  ByteWriter rows;
  for (const Row& row : segment.journaled->rows) {
    if (row.meta.index <= segment.last_index()) EncodeRow(row, segment, rows);
  }
  if (rows.out().empty()) return 0;
  FilePtr rix;
  if (const int error = fs.Open(segment.path + ".rix", false, &rix)) return error;
  const uint64_t position = (segment.journaled->first_index() - segment.first_index - segment.skipped) * kRowBytes;
  if (const int error = rix->WriteAt(position, rows.out().data(), rows.out().size())) return error;
  return SyncError(rix->SyncData());
}

int WriteSegment(FileSystem& fs, UnsyncedFiles& unsynced, const Segment& segment, const std::vector<Entry>& entries,
                 Segment* grown) {
  *grown = segment;
  FilePtr log;
  FilePtr rix;
  if (const int error = fs.Open(segment.path + ".log", true, &log)) return error;
  if (const int error = fs.Open(segment.path + ".rix", true, &rix)) return error;
  if (const int error = ReadLogEnd(*rix, segment, &grown->log_bytes)) return error;
  grown->only_rows_unsynced = false;
  grown->last_block = {};
  const uint64_t log_start = grown->log_bytes;
  ByteWriter rows;
  for (const Entry& entry : entries) {
    const Row row{entry.meta, grown->log_bytes, grown->log_bytes, {}};
    Extend(*grown, row);
    EncodeRow(row, *grown, rows);
  }
  // What a full disk took of it stays: that is room for the next attempt, which frees more.
  if (const int error = WritePayloads(*log, log_start, entries)) return error;
  if (const int error = rix->WriteAt(segment.rows * kRowBytes, rows.out().data(), rows.out().size())) return error;
  // Stale rows behind the new end would be believed after a restart.
  if (const int error = CutOffAt(*log, grown->log_bytes)) return error;
  if (const int error = CutOffAt(*rix, grown->rows * kRowBytes)) return error;
  grown->unsynced = true;
  if (!grown->held_open) grown->held_open = unsynced.Hold(fs, log, rix);
  if (grown->held_open) return 0;
  for (const FilePtr& file : {log, rix}) {
    if (const int error = file->WriteBack(0, 0)) return SyncError(error);
  }
  return 0;
}

int SyncSegment(FileSystem& fs, const Segment& segment) {
  for (const char* ending : {".log", ".rix"}) {
    FilePtr file;
    if (const int error = fs.Open(segment.path + ending, false, &file)) return error;
    if (const int error = file->SyncData()) return SyncError(error);
  }
  return 0;
}

int ReadStored(File& file, uint64_t position, void* out, size_t size) {
  const int error = file.ReadAt(position, out, size);
  return error == ENODATA ? EBADMSG : error;
}

int SegmentReader::Open(FileSystem& fs, const Segment& segment) {
  path_ = segment.path;
  first_index_ = segment.first_index;
  rows_ = segment.rows;
  skipped_ = segment.skipped;
  latest_index_ = 0;
  block_.clear();
  packed_ = segment.blocks;
  unpacked_.clear();
  if (const int error = fs.Open(segment.path + ".log", false, &log_)) return error;
  if (const int error = fs.Open(segment.path + ".rix", false, &rix_)) return error;
  if (!salvages_) return 0;
  const auto salvaged_log = std::make_shared<SalvagedFile>(std::move(log_));
  salvaged_log_ = salvaged_log;
  log_ = salvaged_log;
  rix_ = std::make_shared<SalvagedFile>(std::move(rix_));
  return 0;
}

bool SegmentReader::HasMetBadBlock() const { return salvaged_log_ && salvaged_log_->HasBadBlock(0, UINT64_MAX); }

int SegmentReader::ReadPackedRow(uint64_t number, Row* out) {
  if (number < unpacked_first_ || number - unpacked_first_ >= unpacked_.size()) {
    unpacked_first_ = number / kPackedRows * kPackedRows;
    const int error = ReadBlock(*rix_, *packed_, number / kPackedRows, &unpacked_);
    if (error != 0 && error != EBADMSG) return error;
    unpacked_.resize(kPackedRows);  // rows without an index, which are damaged ones
  }
  *out = unpacked_[number - unpacked_first_];
  return 0;
}

int SegmentReader::LoadPlainRows(uint64_t number, uint64_t count) {
  block_first_ = number;
  block_.resize(count * kRowBytes);
  int error = ReadStored(*rix_, number * kRowBytes, block_.data(), block_.size());
  if (error == EBADMSG && count > 1) {  // the file is cut short, though perhaps not here
    block_.resize(kRowBytes);
    error = ReadStored(*rix_, number * kRowBytes, block_.data(), kRowBytes);
  }
  if (error != 0) block_.clear();
  return error;
}

int SegmentReader::ReadPlainRow(uint64_t number, uint64_t end, Row* out) {
  const uint64_t loaded = block_.size() / kRowBytes;
  if (number < block_first_ || number - block_first_ >= loaded) {
    const bool follows = number == block_first_ + loaded;
    const uint64_t count = follows ? std::clamp(kRowsGrowthFactor * loaded, kRowsAtFirst, kRowsAtOnce) : kRowsAtFirst;
    if (const int error = LoadPlainRows(number, std::min(count, end - number))) return error;
  }
  return DecodeRow(&block_[(number - block_first_) * kRowBytes], out) ? 0 : EBADMSG;
}

int SegmentReader::ReadNumbered(uint64_t number, uint64_t end, Row* out) {
  if (number >= rows_) return EBADMSG;
  if (const int error = packed_ ? ReadPackedRow(number, out) : ReadPlainRow(number, std::min(end, rows_), out))
    return error;
  const uint64_t lowest = first_index_ + number;
  if (!out->meta.IsPossible() || out->meta.first_index() < lowest || out->meta.index > lowest + skipped_)
    return EBADMSG;
  latest_index_ = out->meta.index;
  latest_number_ = number;
  return 0;
}

int SegmentReader::ReadSound(uint64_t* number, uint64_t end, Row* out) {
  for (; *number < end; ++*number) {
    if (const int error = ReadNumbered(*number, *number + 1, out); error != EBADMSG) return error;
  }
  return EBADMSG;
}

int BisectRows(const std::function<int(uint64_t, Row*)>& read, const std::function<bool(const EntryMeta&)>& is_before,
               uint64_t high, uint64_t* low) {
  while (*low < high) {
    const uint64_t middle = *low + (high - *low) / 2;
    uint64_t at = middle;
    Row row;
    int error = read(at, &row);
    while (error == EBADMSG && ++at < high) error = read(at, &row);
    if (error != 0 && error != EBADMSG) return error;
    error == 0 && is_before(row.meta) ? void(*low = at + 1) : void(high = middle);
  }
  return 0;
}

int SegmentReader::Find(const std::function<bool(const EntryMeta&)>& is_before,
                        const std::function<bool(const EntryMeta&)>& covers, uint64_t end, uint64_t* number) {
  // One read of a few pages costs less than a read for each step.
  if (!packed_ && *number < end && end - *number <= kRowsSearchedInMemory) (void)LoadPlainRows(*number, end - *number);
  const auto read = [this](uint64_t at, Row* out) { return ReadNumbered(at, at + 1, out); };
  if (const int error = BisectRows(read, is_before, end, number)) return error;
  uint64_t sound = *number;
  Row row;
  const int error = ReadSound(&sound, end, &row);
  if (error == 0 && covers(row.meta)) *number = sound;
  return error == EBADMSG ? 0 : error;
}

int SegmentReader::FindIndex(uint64_t index, uint64_t* number) {
  const uint64_t distance = index - first_index_;
  *number = distance - std::min(distance, skipped_);
  if (skipped_ == 0) return 0;
  if (latest_index_ != 0 && (index == latest_index_ || index == latest_index_ + 1)) {
    *number = latest_number_ + (index - latest_index_);
    return 0;
  }
  return Find([index](const EntryMeta& meta) { return meta.index < index; },
              [index](const EntryMeta& meta) { return meta.first_index() <= index; }, std::min(distance + 1, rows_),
              number);
}

int SegmentReader::FindOffset(int64_t offset, uint64_t end, uint64_t* number) {
  return Find([offset](const EntryMeta& meta) { return meta.next_offset() <= offset; },
              [offset](const EntryMeta& meta) { return meta.base_offset <= offset; }, end, number);
}

int SegmentReader::ReadRow(uint64_t index, Row* out) {
  uint64_t number = 0;
  if (const int error = FindIndex(index, &number)) return error;
  if (const int error = ReadNumbered(number, number + 1, out)) return error;
  return out->meta.first_index() <= index && index <= out->meta.index ? 0 : EBADMSG;
}

// The row before the entry is asked first: after a crash, those from the entry on may be half overwritten.
int ReadCut(FileSystem& fs, const Segment& segment, uint64_t index, Cut* cut) {
  const uint64_t distance = index - segment.first_index;
  cut->rows = distance - std::min(distance - 1, segment.skipped);
  const JournaledRows* const journaled = segment.journaled.get();
  if (journaled != nullptr && index >= journaled->first_index() && index <= journaled->last_index()) {
    const Row& row = journaled->rows[index - journaled->first_index()];
    *cut = {row.position, cut->rows, row.meta.base_offset};
    return 0;
  }
  if (segment.lacks_index || segment.lacks_log) return EBADMSG;
  SegmentReader reader;
  uint64_t before = 0;
  if (const int error = reader.Open(fs, segment)) return error;
  if (const int error = reader.FindIndex(index - 1, &before)) return error;
  cut->rows = std::min(before + 1, segment.rows);
  Row row;
  if (reader.ReadNumbered(before, before + 1, &row) == 0 && row.meta.index + 1 == index) {
    *cut = {row.position + row.meta.size, cut->rows, row.meta.next_offset()};
    return 0;
  }
  const int error = reader.ReadRow(index, &row);
  if (error == 0) cut->position = row.position;
  return error;
}

void ShortenTo(Segment& segment, uint64_t end, const Cut& cut) {
  segment.log_bytes = cut.position;
  segment.rows = cut.rows;
  segment.skipped = end - segment.first_index - cut.rows;
  segment.only_rows_unsynced = false;
  segment.closed |= cut.next_offset < 0;  // an append would need the last row
}

int SegmentReader::PlanRead(uint64_t from, uint64_t end, ReadPlan* plan) {
  uint64_t number = 0;
  if (const int error = FindIndex(from, &number)) return error;
  const uint64_t end_number = number + std::min(end - from, plan->rows_max());
  for (Row row; number < end_number && from < end; ++number) {
    int error = ReadNumbered(number, end_number, &row);
    const bool follows =
        plan->empty() ? row.meta.first_index() <= from && from <= row.meta.index : row.meta.first_index() == from;
    if (error == 0 && !follows) error = EBADMSG;
    if (error == EBADMSG && !plan->empty()) break;  // the read that begins at this row reports it
    if (error != 0) return error;
    if (!plan->Add(row)) break;
    from = row.meta.index + 1;
  }
  return 0;
}

int SegmentReader::ReadPlanned(const ReadPlan& plan, std::vector<Entry>* out) {
  const uint64_t stored = plan.stored_bytes();
  const bool may_map = stored > 0 && stored == plan.bytes() && plan.last().index <= map_through_;
  Buffer all = may_map ? log_->Map(plan.stored_at(), stored, folios_) : Buffer();
  const bool mapped = all.size() > 0;
  if (!mapped) all = Buffer::Allocate(plan.bytes());
  if (!mapped && stored > 0) {
    if (const int error = ReadStored(*log_, plan.stored_at(), all.writable(), stored)) return error;
  }
  const bool sound = !verifies_ || plan.MatchesChecksums(all.data(), mapped);
  if (!sound && !CHRONIK_MUTANT(payload_checksum_ignored)) return EBADMSG;
  plan.AppendEntries(std::move(all), out);
  return 0;
}

int SegmentReader::ReadEntries(uint64_t from, uint64_t end, uint64_t max_bytes, uint64_t max_entries,
                               std::vector<Entry>* out) {
  ReadPlan plan({.max_bytes = max_bytes, .max_rows = max_entries});
  if (const int error = PlanRead(from, end, &plan)) return error;
  return ReadPlanned(plan, out);
}

}  // namespace chronik_log_wal
