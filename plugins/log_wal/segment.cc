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

namespace chronik_log_wal {
namespace {

bool DecodeRow(const uint8_t* in, Row* out) {
  ByteReader r(in, kRowBytes);
  out->meta = GetEntryMeta(r);
  out->position = out->stored_at = r.Get<uint64_t>();
  (void)r.Get<uint32_t>();
  return r.Get<uint32_t>() == Crc32c(in, kRowBytes - 4);
}

constexpr uint64_t kRowsAtOnce = 4096;

// What is written behind shares the disk with the journal. A frame that is to be committed waits for what the disk has
// already taken, so that is never more than this: a sync of 64 MiB at once would cost 100 ms.
constexpr uint64_t kPieceBytes = 1ull << 20;

// Of a packed segment, the rows below `end`. If the last one is damaged, the offset behind it is unknown (-1), and the
// segment seems smaller than it is, as what is too large is deleted.
int Shorten(File& rix, uint64_t end, Segment* segment, std::vector<chr_log_term>* terms) {
  segment->rows = end - std::min(end, segment->first_index);
  while (!terms->empty() && terms->back().first_index >= end) terms->pop_back();
  if (segment->rows == 0) return 0;
  segment->next_offset = -1;
  segment->log_bytes = 0;
  std::vector<Row> rows;
  const int error = ReadBlock(rix, *segment->blocks, (segment->rows - 1) / kPackedRows, &rows);
  const uint64_t last = (segment->rows - 1) % kPackedRows;
  if (error != 0 || last >= rows.size() || rows[last].meta.index == 0) return error == EBADMSG ? 0 : error;
  segment->next_offset = rows[last].meta.next_offset();
  segment->log_bytes = rows[last].position + rows[last].meta.size;
  return 0;
}

bool Continues(const Segment& segment, const Row& row, uint64_t log_file_bytes) {
  return row.meta.IsPossible() && row.meta.index == segment.first_index + segment.rows &&
         row.position == segment.log_bytes && row.position + row.meta.size <= log_file_bytes;
}

// Mapped pages are in no cache of the CPU, whose own prefetching stops at the end of each page.
uint32_t Crc32cOfMapped(const uint8_t* data, size_t size) {
  constexpr size_t kStepBytes = 1536;
  constexpr size_t kAheadBytes = 4096;
  constexpr size_t kLineBytes = 64;
  uint32_t crc = 0;
  for (; size >= kAheadBytes + kStepBytes; data += kStepBytes, size -= kStepBytes) {
    for (size_t at = 0; at < kStepBytes; at += kLineBytes) __builtin_prefetch(data + kAheadBytes + at, 0, 2);
    crc = Crc32c(data, kStepBytes, crc);
  }
  return Crc32c(data, size, crc);
}

bool Matches(const Buffer& payload, bool mapped, uint32_t crc) {
  return crc == (mapped ? Crc32cOfMapped(payload.data(), payload.size()) : Crc32c(payload.data(), payload.size()));
}

}  // namespace

void EncodeRow(const Row& row, ByteWriter& out) {
  const size_t start = out.out().size();
  PutEntryMeta(out, row.meta);
  out.Put(row.position);
  out.Put(uint32_t{0});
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
  segment.next_offset = row.meta.next_offset();
  if (row.meta.offset_count > 0) segment.max_timestamp = std::max(segment.max_timestamp, row.meta.max_timestamp);
  segment.log_bytes = row.position + row.meta.size;
  if (terms != nullptr && (terms->empty() || terms->back().term != row.meta.term))
    terms->push_back({row.meta.term, row.meta.index, row.meta.base_offset});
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

int LoadSegment(FileSystem& fs, const std::string& path, uint64_t first_index, uint64_t end, Segment* out,
                std::vector<chr_log_term>* terms, std::shared_ptr<const JournaledRows> journaled) {
  *out = Segment{};
  out->path = path;
  out->first_index = first_index;
  FilePtr rix;
  FilePtr log;
  if (const int error = fs.Open(path + ".rix", false, &rix)) return error;
  if (const int error = fs.Open(path + ".log", false, &log)) return error == ENOENT ? 0 : error;
  uint64_t rix_bytes = 0;
  uint64_t log_bytes = 0;
  if (const int error = rix->Size(&rix_bytes)) return error;
  if (const int error = log->Size(&log_bytes)) return error;
  uint64_t first_word = 0;
  if (rix_bytes >= sizeof first_word) {
    if (const int error = rix->ReadAt(0, &first_word, sizeof first_word)) return error;
  }
  if (IsPacked(first_word)) {
    const int error = LoadPacked(*rix, rix_bytes, log_bytes, out, terms);
    if (error != 0 || end > out->last_index()) return error;
    return Shorten(*rix, end, out, terms);
  }
  std::vector<uint8_t> block(kRowsAtOnce * kRowBytes);
  const uint64_t stored_end = journaled ? std::min(end, journaled->first_index()) : end;
  const uint64_t stored = std::min(rix_bytes / kRowBytes, stored_end > first_index ? stored_end - first_index : 0);
  for (uint64_t done = 0; done < stored;) {
    const uint64_t count = std::min(kRowsAtOnce, stored - done);
    if (const int error = rix->ReadAt(done * kRowBytes, block.data(), count * kRowBytes)) return error;
    for (uint64_t i = 0; i < count; ++i) {
      Row row;
      if (!DecodeRow(block.data() + i * kRowBytes, &row) || !Continues(*out, row, log_bytes)) return 0;
      Extend(*out, row, terms);
    }
    done += count;
  }
  if (!journaled) return 0;
  for (const Row& row : journaled->rows) {
    if (row.meta.index >= end || !Continues(*out, row, log_bytes)) break;
    Extend(*out, row, terms);
  }
  out->journaled = std::move(journaled);
  return 0;
}

int RestoreRows(FileSystem& fs, const Segment& segment) {
  ByteWriter rows;
  for (const Row& row : segment.journaled->rows) {
    if (row.meta.index <= segment.last_index()) EncodeRow(row, rows);
  }
  if (rows.out().empty()) return 0;
  FilePtr rix;
  if (const int error = fs.Open(segment.path + ".rix", false, &rix)) return error;
  const uint64_t position = (segment.journaled->first_index() - segment.first_index) * kRowBytes;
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
    EncodeRow(row, rows);
    Extend(*grown, row);
  }
  // What a full disk took of it stays: that is room for the next attempt, which frees more.
  if (const int error = WritePayloads(*log, log_start, entries)) return error;
  if (const int error = rix->WriteAt(segment.rows * kRowBytes, rows.out().data(), rows.out().size())) return error;
  // Stale rows behind the new end would be believed after a restart.
  if (const int error = CutOffAt(*log, grown->log_bytes)) return error;
  if (const int error = CutOffAt(*rix, grown->rows * kRowBytes)) return error;
  grown->unsynced = true;
  if (!grown->held_open) grown->held_open = unsynced.Hold(log, rix);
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
  block_.clear();
  packed_ = segment.blocks;
  unpacked_.clear();
  if (const int error = fs.Open(segment.path + ".log", false, &log_)) return error;
  return fs.Open(segment.path + ".rix", false, &rix_);
}

int SegmentReader::ReadPackedRow(uint64_t index, Row* out) {
  if (index < unpacked_first_ || index - unpacked_first_ >= unpacked_.size()) {
    const uint64_t block = (index - first_index_) / kPackedRows;
    unpacked_first_ = first_index_ + block * kPackedRows;
    const int error = ReadBlock(*rix_, *packed_, block, &unpacked_);
    if (error == EBADMSG) unpacked_.resize(kPackedRows);  // rows without an index, which are damaged ones
    if (error != 0) return error;
    if (index - unpacked_first_ >= unpacked_.size()) return EBADMSG;
  }
  *out = unpacked_[index - unpacked_first_];
  return out->meta.index == index ? 0 : EBADMSG;
}

int SegmentReader::ReadRow(uint64_t index, uint64_t end, Row* out) {
  if (packed_) return ReadPackedRow(index, out);
  if (index < block_first_ || index - block_first_ >= block_.size() / kRowBytes) {
    block_first_ = index;
    block_.resize(std::min<uint64_t>(end - index, kRowsAtOnce) * kRowBytes);
    const int error = ReadStored(*rix_, (index - first_index_) * kRowBytes, block_.data(), block_.size());
    if (error != 0) block_.clear();
    if (error != 0) return error;
  }
  return DecodeRow(&block_[(index - block_first_) * kRowBytes], out) && out->meta.index == index ? 0 : EBADMSG;
}

int ReadPosition(FileSystem& fs, const Segment& segment, uint64_t index, uint64_t* position) {
  const JournaledRows* const journaled = segment.journaled.get();
  if (journaled != nullptr && index >= journaled->first_index() && index <= journaled->last_index()) {
    *position = journaled->rows[index - journaled->first_index()].position;
    return 0;
  }
  SegmentReader reader;
  Row row;
  int error = reader.Open(fs, segment);
  if (error == 0) error = reader.ReadRow(index, index + 1, &row);
  if (error == 0) *position = row.position;
  return error;
}

int SegmentReader::ReadEntries(uint64_t from, uint64_t end, uint64_t max_bytes, uint64_t max_entries,
                               std::vector<Entry>* out) {
  // Rows first, then their payloads in one read, as they lie back to back.
  const uint64_t count = std::min({end - from, kRowsAtOnce, max_entries == 0 ? kRowsAtOnce : max_entries});
  std::vector<Row> rows;
  uint64_t bytes = 0;
  uint64_t stored = 0;  // of them, in .log
  for (uint64_t i = 0; i < count; ++i) {
    Row row;
    const int error = ReadRow(from + i, from + count, &row);
    if (error == EBADMSG && !rows.empty()) break;  // whoever asks for it is told
    if (error != 0) return error;
    if (!rows.empty() && bytes + row.meta.size > max_bytes) break;
    bytes += row.meta.size;
    if (row.beside.size() == 0) stored += row.meta.size;
    rows.push_back(std::move(row));
  }
  const bool may_map = stored > 0 && stored == bytes && rows.back().meta.index <= map_through_;
  Buffer all = may_map ? log_->Map(rows.front().stored_at, stored) : Buffer();
  const bool mapped = all.size() > 0;
  if (!mapped) all = Buffer::Allocate(bytes);
  if (!mapped && stored > 0) {
    if (const int error = ReadStored(*log_, rows.front().stored_at, all.writable(), stored)) return error;
  }
  size_t at = 0;
  size_t beside_at = stored;  // behind the others
  for (const Row& row : rows) {
    const bool beside = row.beside.size() > 0;
    if (beside) std::memcpy(all.writable() + beside_at, row.beside.data(), row.meta.size);
    size_t& from_at = beside ? beside_at : at;
    const Buffer payload = all.Slice(from_at, row.meta.size);
    from_at += row.meta.size;
    const bool sound = !verifies_ || Matches(payload, mapped, row.meta.crc);
    if (!sound && !CHRONIK_MUTANT(payload_checksum_ignored)) return EBADMSG;
    out->push_back({row.meta, payload});
  }
  return 0;
}

}  // namespace chronik_log_wal
