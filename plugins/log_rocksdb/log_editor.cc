// SPDX-License-Identifier: Apache-2.0
#include "log_editor.h"

#include <algorithm>

namespace chronik_log_rocksdb {
namespace {

constexpr uint64_t kRangeMin = 128;  // each range tombstone in a memtable slows all reads down

// Whether `entry` agrees in term and offsets with `old`, which is stored at `index` and overlaps it.
bool MayReplace(const chr_log_entry& entry, uint64_t index, const Header& old) {
  const uint64_t first = CHR_LOG_FIRST_INDEX(entry);
  const uint64_t old_first = old.FirstIndex(index);
  const int64_t next_offset = entry.base_offset + entry.offset_count;
  const auto in_old = [&old](int64_t offset) { return offset >= old.base_offset && offset <= old.next_offset(); };
  if (old_first == first && old.base_offset != entry.base_offset) return false;
  if (old_first < first && !in_old(entry.base_offset)) return false;
  if (index == entry.index && old.next_offset() != next_offset) return false;
  if (index > entry.index && !in_old(next_offset)) return false;
  return old.term == entry.term && (old.kind == entry.kind || old.span > 0 || CHR_LOG_SPAN(entry) > 0);
}

}  // namespace

bool LogEditor::Reads(const Log& log, const chr_log_op& op) {
  if (op.opcode == CHR_LOG_APPEND)
    return op.entry_count > 0 && CHR_LOG_FIRST_INDEX(op.entries[0]) < log.state.ends.end_index;
  return op.opcode != CHR_LOG_CHECKPOINT;
}

uint64_t LogEditor::Apply(const chr_log_op& op) {
  switch (op.opcode) {
    case CHR_LOG_APPEND: Append({op.entries, op.entry_count}); break;
    case CHR_LOG_TRUNCATE_PREFIX: TruncatePrefix(op.index); break;
    case CHR_LOG_RESET: Reset(op); break;
    case kRewrite: Rewrite({op.entries, op.entry_count}); break;
    case kDestroy: Destroy(); return garbage_;
    default:
      Check(batch_.Put(database_.payloads(), Key(Kind::kCheckpoint, group_), AsSlice(op.blob.data, op.blob.size)));
      garbage_ += op.blob.size;
  }
  if (op.hard_state != nullptr) state_.hard_state = *op.hard_state;
  Check(batch_.Put(database_.index(), Key(Kind::kState, group_), AsSlice(&state_, sizeof state_)));
  return garbage_;
}

void LogEditor::Append(std::span<const chr_log_entry> entries) {
  if (entries.empty()) return;
  const uint64_t from = CHR_LOG_FIRST_INDEX(entries.front());
  if (from < state_.ends.end_index && LogReader(database_, group_).StartOf(from) != from)
    throw sdk::Error(CHR_E_INVALID, "an append begins inside a gap, at " + std::to_string(from));
  DeleteEntries(from, state_.ends.end_index);
  bool terms_changed = std::erase_if(terms_, [from](const chr_log_term& row) { return row.first_index >= from; }) > 0;
  for (const chr_log_entry& entry : entries) {
    PutEntry(entry);
    state_.ends = {state_.ends.first_index, entry.index + 1, entry.term, entry.base_offset + entry.offset_count};
    if (!terms_.empty() && terms_.back().term == entry.term) continue;
    terms_.push_back({entry.term, CHR_LOG_FIRST_INDEX(entry), entry.base_offset});
    terms_changed = true;
  }
  if (terms_changed) PutTerms();
}

void LogEditor::TruncatePrefix(uint64_t index) {
  if (index <= state_.ends.first_index) return;
  const LogReader reader(database_, group_);
  if (index < state_.ends.end_index) index = reader.StartOf(index);
  if (index == state_.ends.first_index) return;
  const Header last = reader.At(index - 1);
  DeleteEntries(state_.ends.first_index, index);
  state_.ends.first_index = index;
  state_.prev_term = last.term;
  state_.first_offset = last.next_offset();
  std::erase_if(terms_, [index](const chr_log_term& row) { return row.first_index < index; });
  if (index < state_.ends.end_index && (terms_.empty() || terms_.front().first_index > index))
    terms_.insert(terms_.begin(), {last.term, index, state_.first_offset});
  PutTerms();
}

void LogEditor::Reset(const chr_log_op& op) {
  DeleteEntries(state_.ends.first_index, state_.ends.end_index);
  state_ = {{op.index, op.index, op.term, op.offset}, op.term, op.offset, 0, state_.hard_state};
  terms_.clear();
  PutTerms();
}

// Reads no payload that it replaces, so it also repairs a damaged one.
void LogEditor::Rewrite(std::span<const chr_log_entry> entries) {
  const LogReader reader(database_, group_);
  uint64_t previous = 0;
  for (chr_log_entry entry : entries) {
    const uint64_t first = CHR_LOG_FIRST_INDEX(entry);
    if (std::exchange(previous, entry.index) >= first || first > entry.index || entry.index >= state_.ends.end_index)
      throw sdk::Error(CHR_E_INVALID, "entry " + std::to_string(entry.index) + " is out of order or not in the log");
    if (entry.index < state_.ends.first_index) continue;
    if (first < state_.ends.first_index) {
      CHR_LOG_SPAN(entry) = static_cast<uint32_t>(entry.index + 1 - state_.ends.first_index);
      entry.offset_count = static_cast<uint32_t>(entry.base_offset + entry.offset_count - state_.first_offset);
      entry.base_offset = state_.first_offset;
    }
    Replace(reader, entry);
  }
}

void LogEditor::Replace(const LogReader& reader, const chr_log_entry& entry) {
  const uint64_t first = CHR_LOG_FIRST_INDEX(entry);
  std::vector<uint64_t> covered;
  reader.Scan(first, entry.index + 1, [&](uint64_t index, const Header& stored) {
    const Header old = shortened_.contains(index) ? shortened_.at(index) : stored;
    if (!MayReplace(entry, index, old))
      throw sdk::Error(CHR_E_INVALID, "entry " + std::to_string(entry.index) + " has another header");
    if (old.FirstIndex(index) < first) KeepGapBefore(reader, index, old, entry);
    if (index > entry.index) {
      KeepGapAfter(index, old, entry);
      return false;
    }
    state_.bytes -= old.size;
    garbage_ += old.size;
    if (index < entry.index && covered.size() < kRangeMin) covered.push_back(index);
    return true;
  });
  if (covered.size() == kRangeMin) {
    DeleteKeys(first, entry.index);
  } else {
    for (const uint64_t index : covered) DeleteKey(index);
  }
  PutEntry(entry);
}

// The part of the gap before `entry` has another last index, so it needs a key and a payload of its own.
void LogEditor::KeepGapBefore(const LogReader& reader, uint64_t index, Header gap, const chr_log_entry& entry) {
  rocksdb::PinnableSlice payload;
  reader.Payload(index, gap, payload);
  gap.span = CHR_LOG_FIRST_INDEX(entry) - gap.FirstIndex(index);
  gap.offset_count = static_cast<uint32_t>(entry.base_offset - gap.base_offset);
  const std::string key = Key(Kind::kEntry, group_, CHR_LOG_FIRST_INDEX(entry) - 1);
  Check(batch_.Put(database_.index(), key, EncodeHeader(gap)));
  Check(batch_.Put(database_.payloads(), key, payload));
  state_.bytes += gap.size;
}

void LogEditor::KeepGapAfter(uint64_t index, Header gap, const chr_log_entry& entry) {
  const int64_t base_offset = entry.base_offset + entry.offset_count;
  gap.span = index - entry.index;
  gap.offset_count = static_cast<uint32_t>(gap.next_offset() - base_offset);
  gap.base_offset = base_offset;
  Check(batch_.Put(database_.index(), Key(Kind::kEntry, group_, index), EncodeHeader(gap)));
  shortened_[index] = gap;
}

void LogEditor::Destroy() {
  state_ = LogReader(database_, group_).Load().state;  // the group may never have been opened
  DeleteEntries(state_.ends.first_index, state_.ends.end_index);
  Check(batch_.Delete(database_.payloads(), Key(Kind::kCheckpoint, group_)));
  for (const Kind kind : {Kind::kState, Kind::kTerms}) Check(batch_.Delete(database_.index(), Key(kind, group_)));
}

void LogEditor::PutEntry(const chr_log_entry& entry) {
  const Header header{entry.term, entry.base_offset,        entry.max_timestamp, entry.offset_count,
                      entry.kind, sdk::PayloadBytes(entry), CHR_LOG_SPAN(entry)};
  const std::string name = Key(Kind::kEntry, group_, entry.index);
  const rocksdb::Slice key(name);
  std::vector<rocksdb::Slice> parts;
  for (const chr_buf& buf : std::span(entry.bufs, entry.buf_count)) parts.push_back(AsSlice(buf.data, buf.size));
  Check(batch_.Put(database_.index(), key, EncodeHeader(header)));
  Check(batch_.Put(database_.payloads(), rocksdb::SliceParts(&key, 1),
                   rocksdb::SliceParts(parts.data(), static_cast<int>(parts.size()))));
  state_.bytes += header.size;
}

void LogEditor::PutTerms() {
  Check(
      batch_.Put(database_.index(), Key(Kind::kTerms, group_), AsSlice(terms_.data(), std::span(terms_).size_bytes())));
}

void LogEditor::DeleteEntries(uint64_t begin, uint64_t end) {
  if (begin >= end) return;
  uint64_t bytes = 0;
  if (begin == state_.ends.first_index && end == state_.ends.end_index) {
    bytes = state_.bytes;
  } else {
    LogReader(database_, group_).Scan(begin, end, [&bytes](uint64_t, const Header& header) {
      bytes += header.size;
      return true;
    });
  }
  state_.bytes -= bytes;
  garbage_ += bytes;
  DeleteKeys(begin, end);
}

void LogEditor::DeleteKey(uint64_t index) {
  for (rocksdb::ColumnFamilyHandle* family : {database_.index(), database_.payloads()})
    Check(batch_.Delete(family, Key(Kind::kEntry, group_, index)));
}

void LogEditor::DeleteKeys(uint64_t begin, uint64_t end) {
  if (end - begin < kRangeMin) {
    for (uint64_t index = begin; index < end; ++index) DeleteKey(index);
    return;
  }
  for (rocksdb::ColumnFamilyHandle* family : {database_.index(), database_.payloads()})
    Check(batch_.DeleteRange(family, Key(Kind::kEntry, group_, begin), Key(Kind::kEntry, group_, end)));
}

}  // namespace chronik_log_rocksdb
