// SPDX-License-Identifier: Apache-2.0
#include "log_editor.h"

#include <algorithm>

#include "log_reader.h"

namespace chronik_log_rocksdb {

bool LogEditor::Reads(const Log& log, const chr_log_op& op) {
  if (op.opcode == CHR_LOG_APPEND) return op.entry_count > 0 && op.entries[0].index < log.state.ends.end_index;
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
  const uint64_t from = entries.front().index;
  DeleteEntries(from, state_.ends.end_index);
  bool terms_changed = std::erase_if(terms_, [from](const chr_log_term& row) { return row.first_index >= from; }) > 0;
  for (const chr_log_entry& entry : entries) {
    PutEntry(entry);
    state_.ends = {state_.ends.first_index, entry.index + 1, entry.term, entry.base_offset + entry.offset_count};
    if (!terms_.empty() && terms_.back().term == entry.term) continue;
    terms_.push_back({entry.term, entry.index, entry.base_offset});
    terms_changed = true;
  }
  if (terms_changed) PutTerms();
}

void LogEditor::TruncatePrefix(uint64_t index) {
  if (index <= state_.ends.first_index) return;
  const Header last = LogReader(database_, group_).At(index - 1);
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

// It reads no payload, so it also replaces a damaged one.
void LogEditor::Rewrite(std::span<const chr_log_entry> entries) {
  const LogReader reader(database_, group_);
  uint64_t previous = 0;
  for (const chr_log_entry& entry : entries) {
    if (std::exchange(previous, entry.index) >= entry.index || entry.index >= state_.ends.end_index)
      throw sdk::Error(CHR_E_INVALID, "entry " + std::to_string(entry.index) + " is out of order or not in the log");
    if (entry.index < state_.ends.first_index) continue;
    const Header old = reader.At(entry.index);
    if (old.term != entry.term || old.base_offset != entry.base_offset || old.offset_count != entry.offset_count ||
        old.kind != entry.kind)
      throw sdk::Error(CHR_E_INVALID, "entry " + std::to_string(entry.index) + " has another header");
    state_.bytes -= old.size;
    garbage_ += old.size;
    PutEntry(entry);
  }
}

void LogEditor::Destroy() {
  state_ = LogReader(database_, group_).Load().state;  // the group may never have been opened
  DeleteEntries(state_.ends.first_index, state_.ends.end_index);
  Check(batch_.Delete(database_.payloads(), Key(Kind::kCheckpoint, group_)));
  for (const Kind kind : {Kind::kState, Kind::kTerms}) Check(batch_.Delete(database_.index(), Key(kind, group_)));
}

void LogEditor::PutEntry(const chr_log_entry& entry) {
  const Header header{entry.term,         entry.base_offset, entry.max_timestamp,
                      entry.offset_count, entry.kind,        sdk::PayloadBytes(entry)};
  const std::string name = Key(Kind::kEntry, group_, entry.index);
  const rocksdb::Slice key(name);
  std::vector<rocksdb::Slice> parts;
  for (const chr_buf& buf : std::span(entry.bufs, entry.buf_count)) parts.push_back(AsSlice(buf.data, buf.size));
  Check(batch_.Put(database_.index(), key, AsSlice(&header, sizeof header)));
  Check(batch_.Put(database_.payloads(), rocksdb::SliceParts(&key, 1),
                   rocksdb::SliceParts(parts.data(), static_cast<int>(parts.size()))));
  state_.bytes += header.size;
}

void LogEditor::PutTerms() {
  Check(
      batch_.Put(database_.index(), Key(Kind::kTerms, group_), AsSlice(terms_.data(), std::span(terms_).size_bytes())));
}

void LogEditor::DeleteEntries(uint64_t begin, uint64_t end) {
  constexpr uint64_t kRangeMin = 128;  // each range tombstone in a memtable slows all reads down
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
  for (rocksdb::ColumnFamilyHandle* family : {database_.index(), database_.payloads()}) {
    if (end - begin >= kRangeMin) {
      Check(batch_.DeleteRange(family, Key(Kind::kEntry, group_, begin), Key(Kind::kEntry, group_, end)));
      continue;
    }
    for (uint64_t index = begin; index < end; ++index) Check(batch_.Delete(family, Key(Kind::kEntry, group_, index)));
  }
}

}  // namespace chronik_log_rocksdb
