// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/segment_copier.h"

#include <algorithm>
#include <cerrno>
#include <utility>

namespace chronik_log_wal {
namespace {

constexpr uint64_t kCopyBytes = 4 << 20;

// Both begin at the same index.
bool CanReplace(const EntryMeta& replacement, const EntryMeta& old) {
  if (replacement.term != old.term || replacement.base_offset != old.base_offset) return false;
  return replacement.span > 0 || old.span > 0 ||
         (replacement.offset_count == old.offset_count && replacement.kind == old.kind);
}

}  // namespace

SegmentCopier::SegmentCopier(FileSystem& fs, UnsyncedFiles& unsynced, const CopyPlan& plan,
                             std::vector<chr_log_term> terms, Segment& copy)
    : fs_(fs),
      unsynced_(unsynced),
      plan_(plan),
      copy_(copy),
      replacements_(plan.replacements),
      next_(plan.first_index),
      next_offset_(plan.first_offset) {
  if (plan.packs) packed_.emplace(*plan.sources.front(), std::move(terms));
  reader_.DoNotVerify();
  if (plan.repairs) reader_.ReadAroundBadBlocks();
}

int SegmentCopier::Run() {
  if (const int error = packed_ ? packed_->Open(fs_, copy_) : 0) return error;
  for (const SegmentPtr& source : plan_.sources) {
    if (const int error = Copy(*source)) return error;
  }
  return packed_ ? packed_->Finish(&copy_) : 0;
}

int SegmentCopier::Copy(const Segment& source) {
  if (const int error = reader_.Open(fs_, source)) return error;
  while (next_ <= source.last_index()) {
    std::vector<Entry> entries;
    int error = reader_.ReadEntries(next_, source.last_index() + 1, kCopyBytes, 0, &entries);
    if (error == EBADMSG) error = reader_.ReadEntries(next_, next_ + 1, 0, 1, &entries);  // it may be another one
    if (error == EBADMSG) error = CopyDamaged(source);
    for (size_t i = 0; error == 0 && i < entries.size(); ++i) error = CopyEntry(std::move(entries[i]));
    if (error == 0) error = Flush();
    if (error != 0) return error;
  }
  return 0;
}

// Replacements may cut a gap into several.
int SegmentCopier::CopyEntry(Entry entry) {
  if (next_ == entry.meta.index + 1 && next_offset_ != entry.meta.next_offset()) return EINVAL;
  while (next_ <= entry.meta.index) {
    entry.meta.BeginAt(next_, next_offset_);
    if (IsReplaced()) {
      if (!CanReplace(replacements_.front().meta, entry.meta)) return EINVAL;
      AddReplacement();
      continue;
    }
    Entry part = entry;
    if (!replacements_.empty())
      part.meta.EndAt(replacements_.front().meta.first_index() - 1, replacements_.front().meta.base_offset);
    Add(std::move(part));
  }
  return 0;
}

// A damaged row may have been a gap, so one row stands for all entries up to the next that is known.
int SegmentCopier::CopyDamaged(const Segment& source) {
  if (IsReplaced()) {
    AddReplacement();
    return 0;
  }
  if (!plan_.repairs) return EBADMSG;
  uint64_t end = next_ + 1;
  if (source.skipped > 0) {
    uint64_t number = 0;
    Row row;
    int error = reader_.FindIndex(next_, &number);
    if (error == 0) error = reader_.ReadSound(&number, source.rows, &row);
    if (error != 0 && error != EBADMSG) return error;
    end = std::clamp(error == 0 ? row.meta.first_index() : source.last_index() + 1, end, next_ + UINT32_MAX);
    if (!replacements_.empty()) end = std::min(end, replacements_.front().meta.first_index());
  }
  unwritten_.push_back({{.span = static_cast<uint32_t>(end - next_)}, {}});
  next_ = end;
  return 0;
}

void SegmentCopier::AddReplacement() {
  Add(replacements_.front());
  replacements_ = replacements_.subspan(1);
}

void SegmentCopier::Add(Entry entry) {
  next_ = entry.meta.index + 1;
  next_offset_ = entry.meta.next_offset();
  unwritten_.push_back(std::move(entry));
}

int SegmentCopier::Flush() {
  const std::vector<Entry> entries = std::exchange(unwritten_, {});
  return packed_ ? packed_->Add(entries) : WriteSegment(fs_, unsynced_, Segment(copy_), entries, &copy_);
}

}  // namespace chronik_log_wal
