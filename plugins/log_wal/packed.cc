// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/packed.h"

#include <zstd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace chronik_log_wal {
namespace {

constexpr char kMagic[] = "CHRKPACK";
constexpr size_t kMagicBytes = 8;
constexpr size_t kRawBytes = kEntryHeaderBytes + kBesideBytes;  // of a row, unpacked
constexpr size_t kBlockHeaderBytes = 24;
constexpr size_t kEndBytes = 72;  // behind the tables of blocks and terms
constexpr size_t kTermBytes = 24;
constexpr uint32_t kSparse = 1;  // a flag of the end: it has `skipped` and `absorbed`
constexpr size_t kSparseBytes = 16;
constexpr int kLevel = 1;  // what is left after Transposed is zeros and noise

// Rows one after the other become columns one after the other, each byte as the difference from the row before:
// counters and what does not change turn into runs of the same byte.
std::string Transposed(const std::string& rows) {
  const size_t count = rows.size() / kRawBytes;
  std::string out(rows.size(), 0);
  for (size_t column = 0; column < kRawBytes; ++column) {
    uint8_t before = 0;
    for (size_t row = 0; row < count; ++row) {
      const auto value = static_cast<uint8_t>(rows[row * kRawBytes + column]);
      out[column * count + row] = static_cast<char>(value - before);
      before = value;
    }
  }
  return out;
}

bool IsZero(const uint8_t* bytes, size_t size) {
  return size == 0 || (bytes[0] == 0 && std::memcmp(bytes, bytes + 1, size - 1) == 0);
}

// Most columns are the same in all rows.
Buffer Restored(const std::vector<uint8_t>& columns, size_t count) {
  Buffer out = Buffer::Allocate(columns.size());
  uint8_t* const rows = out.writable();
  for (size_t column = 0; column < kRawBytes; ++column) rows[column] = columns[column * count];
  for (size_t row = 1; row < count; ++row) std::memcpy(rows + row * kRawBytes, rows, kRawBytes);
  for (size_t column = 0; column < kRawBytes; ++column) {
    const uint8_t* const differences = &columns[column * count];
    if (IsZero(differences + 1, count - 1)) continue;
    uint8_t value = differences[0];
    for (size_t row = 1; row < count; ++row) {
      value = static_cast<uint8_t>(value + differences[row]);
      rows[row * kRawBytes + column] = value;
    }
  }
  return out;
}

}  // namespace

int PackedWriter::Open(FileSystem& fs, const Segment& segment) {
  segment_ = segment;
  segment_.first_offset = old_.first_offset;
  packed_.PutBytes(kMagic, kMagicBytes);
  blocks_.push_back(kMagicBytes);
  if (const int error = fs.Open(segment.path + ".log", true, &log_)) return error;
  if (const int error = fs.Open(segment.path + ".rix", true, &rix_)) return error;
  if (const int error = log_->Truncate(0)) return error;  // what a crash left
  return rix_->Truncate(0);
}

int PackedWriter::Add(const std::vector<Entry>& entries) {
  std::vector<Entry> large;
  std::copy_if(entries.begin(), entries.end(), std::back_inserter(large),
               [](const Entry& entry) { return entry.meta.size > kBesideBytes; });
  if (const int error = WritePayloads(*log_, stored_bytes_, large)) return error;
  for (const Entry& entry : entries) AddRow(entry);
  return WriteBlocks();
}

void PackedWriter::AddRow(const Entry& entry) {
  EntryMeta meta = entry.meta.index == 0 ? EntryMeta{} : entry.meta;
  Row row{meta, segment_.log_bytes, stored_bytes_, {}};
  if (meta.size <= kBesideBytes) {
    // Zero if it is sound, and a copy must not make it look sound if it is not.
    meta.crc ^= Crc32c(entry.payload.data(), meta.size);
    std::memset(beside_, 0, kBesideBytes);
    if (meta.size > 0) std::memcpy(beside_, entry.payload.data(), meta.size);
  } else {
    stored_bytes_ += meta.size;
  }
  PutEntryMeta(rows_, meta);
  rows_.PutBytes(beside_, kBesideBytes);  // nothing new of an entry whose payload is elsewhere
  entry.meta.index == 0 ? NoteDamaged(entry.meta.span) : Extend(segment_, row, &terms_);
  if (rows_.out().size() == kPackedRows * kRawBytes) PackBlock();
}

// It does not say any more what it was, but the old segment and the journal do.
void PackedWriter::NoteDamaged(uint32_t span) {
  const uint64_t first = segment_.last_index() + 1;
  ++segment_.rows;
  segment_.skipped += span - 1;
  segment_.next_offset = old_.next_offset;
  segment_.max_timestamp = std::max(segment_.max_timestamp, old_.timestamp_bound());
  std::ranges::copy_if(old_terms_, std::back_inserter(terms_), [&](const chr_log_term& term) {
    return first <= term.first_index && term.first_index < first + span;
  });
}

void PackedWriter::PackBlock() {
  const std::string columns = Transposed(rows_.out());
  std::string block(ZSTD_compressBound(columns.size()), 0);
  // Fails only for want of memory, or of room in `block`.
  const size_t size = ZSTD_compress(block.data(), block.size(), columns.data(), columns.size(), kLevel);
  if (ZSTD_isError(size) != 0) throw std::bad_alloc();
  ByteWriter covered;
  covered.Put(static_cast<uint32_t>(rows_.out().size() / kRawBytes));
  covered.Put(rows_position_);
  covered.Put(rows_stored_at_);
  covered.PutBytes(block.data(), size);
  packed_.Put(Crc32c(covered.out().data(), covered.out().size()));
  packed_.PutBytes(covered.out().data(), covered.out().size());
  blocks_.push_back(blocks_.back() + kBlockHeaderBytes + size);
  rows_.out().clear();
  rows_position_ = segment_.log_bytes;
  rows_stored_at_ = stored_bytes_;
}

int PackedWriter::WriteBlocks() {
  uint64_t at = 0;
  if (const int error = rix_->Size(&at)) return error;
  if (const int error = rix_->WriteAt(at, packed_.out().data(), packed_.out().size())) return error;
  packed_.out().clear();
  return 0;
}

int PackedWriter::Finish(Segment* out) {
  if (!rows_.out().empty()) PackBlock();
  const bool sparse = segment_.skipped > 0 || segment_.absorbed > 0;
  ByteWriter end;
  if (sparse) {
    end.Put(segment_.skipped);
    end.Put(segment_.absorbed);
  }
  for (const uint64_t block : blocks_) end.Put(block);
  for (const chr_log_term& term : terms_) {
    end.Put(term.term);
    end.Put(term.first_index);
    end.Put(term.first_offset);
  }
  end.Put(segment_.first_index);
  end.Put(segment_.rows);
  end.Put(segment_.first_offset);
  end.Put(segment_.next_offset);
  end.Put(segment_.max_timestamp);
  end.Put(segment_.log_bytes);
  end.Put(stored_bytes_);
  end.Put(static_cast<uint32_t>(blocks_.size()));
  end.Put(static_cast<uint32_t>(terms_.size()));
  end.Put(sparse ? kSparse : 0);
  end.Put(Crc32c(end.out().data(), end.out().size()));
  packed_.PutBytes(end.out().data(), end.out().size());
  if (const int error = WriteBlocks()) return error;
  segment_.packed_bytes = stored_bytes_ + blocks_.back() + end.out().size();
  segment_.blocks = std::make_shared<const std::vector<uint64_t>>(std::move(blocks_));
  segment_.closed = true;
  *out = std::move(segment_);
  return 0;
}

bool IsPacked(uint64_t first_word) { return std::memcmp(&first_word, kMagic, kMagicBytes) == 0; }

int LoadPacked(File& rix, uint64_t rix_bytes, uint64_t log_file_bytes, Segment* out, std::vector<chr_log_term>* terms) {
  if (rix_bytes < kMagicBytes + kEndBytes) return 0;
  std::vector<uint8_t> end(kEndBytes);
  if (const int error = ReadStored(rix, rix_bytes - kEndBytes, end.data(), end.size())) return error;
  Segment found = *out;
  ByteReader in(end.data(), end.size());
  const auto first_index = in.Get<uint64_t>();
  found.rows = in.Get<uint64_t>();
  found.first_offset = in.Get<int64_t>();
  found.next_offset = in.Get<int64_t>();
  found.max_timestamp = in.Get<int64_t>();
  found.log_bytes = in.Get<uint64_t>();
  const auto stored_bytes = in.Get<uint64_t>();
  const uint64_t block_count = in.Get<uint32_t>();
  const uint64_t term_count = in.Get<uint32_t>();
  const bool sparse = in.Get<uint32_t>() == kSparse;
  const uint64_t bytes =
      (sparse ? kSparseBytes : 0) + block_count * sizeof(uint64_t) + term_count * kTermBytes + kEndBytes;
  if (bytes > rix_bytes - kMagicBytes || stored_bytes > log_file_bytes) return 0;
  end.resize(bytes);
  if (const int error = ReadStored(rix, rix_bytes - bytes, end.data(), end.size())) return error;
  uint32_t crc = 0;
  std::memcpy(&crc, &end[bytes - sizeof crc], sizeof crc);
  if (crc != Crc32c(end.data(), bytes - sizeof crc) || first_index != out->first_index) return 0;
  ByteReader tables(end.data(), end.size());
  found.skipped = sparse ? tables.Get<uint64_t>() : 0;
  found.absorbed = sparse ? tables.Get<uint64_t>() : 0;
  std::vector<uint64_t> blocks(block_count);
  for (uint64_t& block : blocks) block = tables.Get<uint64_t>();
  const bool fits = found.rows > 0 && found.skipped <= kCountMax && (found.rows - 1) / kPackedRows + 2 == blocks.size();
  if (!fits || !std::is_sorted(blocks.begin(), blocks.end()) || blocks.back() > rix_bytes) return 0;
  for (uint64_t i = 0; i < term_count; ++i) {
    chr_log_term term{};
    term.term = tables.Get<uint64_t>();
    term.first_index = tables.Get<uint64_t>();
    term.first_offset = tables.Get<int64_t>();
    terms->push_back(term);
  }
  found.blocks = std::make_shared<const std::vector<uint64_t>>(std::move(blocks));
  found.closed = true;
  *out = std::move(found);
  return 0;
}

int FindBlocks(File& rix, uint64_t rix_bytes, Segment* out) {
  std::vector<uint64_t> blocks{kMagicBytes};
  std::vector<uint8_t> frame;
  std::vector<Row> rows(kPackedRows);
  while (rows.size() == kPackedRows && blocks.back() + kBlockHeaderBytes < rix_bytes) {
    const uint64_t at = blocks.back() + kBlockHeaderBytes;
    frame.resize(std::min<uint64_t>(rix_bytes - at, ZSTD_compressBound(kPackedRows * kRawBytes)));
    if (const int error = rix.ReadAt(at, frame.data(), frame.size())) return error;
    const size_t size = ZSTD_findFrameCompressedSize(frame.data(), frame.size());
    blocks.push_back(ZSTD_isError(size) != 0 ? at : at + size);
    const int error = ReadBlock(rix, blocks, blocks.size() - 2, &rows);
    if (error != 0 && error != EBADMSG) return error;
    out->rows += error == 0 ? rows.size() : kPackedRows;
  }
  out->blocks = std::make_shared<const std::vector<uint64_t>>(std::move(blocks));
  out->closed = true;
  return 0;
}

int ReadBlock(File& rix, const std::vector<uint64_t>& blocks, uint64_t block, std::vector<Row>* out) {
  out->clear();
  if (block + 1 >= blocks.size()) return EBADMSG;
  std::vector<uint8_t> packed(blocks.at(block + 1) - blocks.at(block));
  if (const int error = ReadStored(rix, blocks[block], packed.data(), packed.size())) return error;
  ByteReader in(packed.data(), packed.size());
  const auto crc = in.Get<uint32_t>();
  const bool sound = in.ok() && crc == Crc32c(in.position(), in.left());
  const size_t count = in.Get<uint32_t>();
  auto position = in.Get<uint64_t>();
  auto stored_at = in.Get<uint64_t>();
  if (!sound || !in.ok() || count == 0 || count > kPackedRows) return EBADMSG;
  std::vector<uint8_t> columns(count * kRawBytes);
  if (ZSTD_decompress(columns.data(), columns.size(), in.position(), in.left()) != columns.size()) return EBADMSG;
  const Buffer rows = Restored(columns, count);
  for (size_t at = 0; at < rows.size(); at += kRawBytes) {
    ByteReader fields(rows.data() + at, kEntryHeaderBytes);
    Row row{GetEntryMeta(fields), position, stored_at, {}};
    if (row.meta.size <= kBesideBytes) {
      row.beside = rows.Slice(at + kEntryHeaderBytes, row.meta.size);
      row.meta.crc ^= Crc32c(row.beside.data(), row.meta.size);
    } else {
      stored_at += row.meta.size;
    }
    position += row.meta.size;
    out->push_back(std::move(row));
  }
  return 0;
}

}  // namespace chronik_log_wal
