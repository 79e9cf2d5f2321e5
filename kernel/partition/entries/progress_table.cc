// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/entries/progress_table.h"

#include <algorithm>
#include <format>
#include <string_view>

#include "kernel/partition/entries/progress_change.h"

namespace chronik::share {
namespace {

enum EntryType : uint8_t {
  kStartEntry = 1,
  kUpdateEntry = 2,
  kDeleteEntry = 3,
  kLaterStartEntry = 4,
  kChangeEntry = 5
};

constexpr size_t kFirstGroupsMax = 100;  // for kStartEntry

Bytes NamingEntry(uint8_t type, const std::string& group, uint64_t epoch, std::string_view progress) {
  WireWriter out;
  out.Put(type);
  out.Put(group);
  out.Put(epoch);
  out.PutRaw(AsBytes(progress));
  return Bytes::Copy(out.bytes());
}

Error MalformedEntry() { return {ErrorCode::kCorrupt, "a share entry is malformed"}; }

// False if the row's progress is malformed.
bool ReadSnapshot(ProgressTable::Row& row) {
  const Result<Progress> progress = DecodeProgress(AsBytes(row.encoded));
  if (progress.ok()) row.snapshot = progress->snapshot;
  return progress.ok();
}

}  // namespace

Bytes ProgressTable::StartEntry(const std::string& group, uint64_t epoch, const Progress& progress) {
  return NamingEntry(kLaterStartEntry, group, epoch, EncodeProgress(progress));
}

Bytes ProgressTable::DeleteEntry(const std::string& group, uint64_t epoch) {
  return NamingEntry(kDeleteEntry, group, epoch, "");
}

Bytes ProgressTable::UpdateEntry(LogIndex id, const Progress& progress) {
  WireWriter out;
  out.Put(uint8_t{kUpdateEntry});
  out.PutVarint(id.value);
  out.PutRaw(AsBytes(EncodeProgress(progress)));
  return Bytes::Copy(out.bytes());
}

Bytes ProgressTable::ChangeEntry(LogIndex id, const Progress& before, const Progress& after) {
  WireWriter out;
  out.Put(uint8_t{kChangeEntry});
  out.PutVarint(id.value);
  out.PutVarint(before.snapshot);
  PutChange(out, before, after);
  return Bytes::Copy(out.bytes());
}

Status ProgressTable::Apply(LogIndex index, ByteView entry) {
  WireReader in(entry);
  const auto type = in.Take<uint8_t>();
  if (type == kChangeEntry) return ApplyChangeEntry(in);
  if (type < kStartEntry || type > kLaterStartEntry)
    return Error{ErrorCode::kUnsupportedVersion, std::format("a share entry has the unknown type {}", type)};
  Row row = type == kUpdateEntry ? Row{"", 0, LogIndex(in.TakeVarint()), ""}
                                 : Row{in.TakeString(in.left()), in.Take<uint64_t>(), index, ""};
  row.encoded = AsText(in.TakeRaw(in.left()));
  if (!in.ok() || (type != kDeleteEntry && !ReadSnapshot(row))) return MalformedEntry();

  used_ = true;
  if (type == kUpdateEntry) {
    if (const auto known = std::ranges::find(rows_, row.id, &Row::id); known != rows_.end()) {
      known->encoded = std::move(row.encoded);
      known->snapshot = row.snapshot;
    }
    return {};
  }
  // A row has this index only after Rewind.
  std::erase_if(rows_,
                [&](const Row& old) { return old.id == index || (old.group == row.group && old.epoch < row.epoch); });
  const size_t groups_max = type == kStartEntry ? kFirstGroupsMax : kGroupsPerPartitionMax;
  if (type != kDeleteEntry && Find(row.group) == nullptr && size() < groups_max) rows_.push_back(std::move(row));
  return {};
}

Status ProgressTable::ApplyChangeEntry(WireReader& in) {
  const auto row = std::ranges::find(rows_, LogIndex(in.TakeVarint()), &Row::id);
  const uint64_t snapshot = in.TakeVarint();
  if (snapshot == 0) return MalformedEntry();
  used_ = true;
  if (row == rows_.end() || row->snapshot != snapshot) return {};
  const std::optional<Progress> changed = TakeChange(in, AsBytes(row->encoded));
  if (!in.ok()) return MalformedEntry();
  if (!changed) return {};
  std::string encoded = EncodeProgress(*changed);
  if (!DecodeProgress(AsBytes(encoded)).ok()) return MalformedEntry();
  row->encoded = std::move(encoded);
  return {};
}

bool ProgressTable::IsReplaced(ByteView entry) const {
  WireReader in(entry);
  const auto type = in.Take<uint8_t>();
  if (type != kUpdateEntry && type != kChangeEntry) return false;
  const auto row = std::ranges::find(rows_, LogIndex(in.TakeVarint()), &Row::id);
  if (row == rows_.end()) return true;
  if (type == kChangeEntry) return in.TakeVarint() != row->snapshot;
  const ByteView encoded = in.TakeRaw(in.left());
  if (row->snapshot == 0) return row->encoded != AsText(encoded);
  const Result<Progress> progress = DecodeProgress(encoded);
  return progress.ok() && progress->snapshot != row->snapshot;
}

void ProgressTable::Rewind(Offset next) {
  for (Row& row : rows_) {
    row.encoded = EncodeProgress({std::min(row.progress().start, next)});
    row.snapshot = 0;
  }
}

const ProgressTable::Row* ProgressTable::Find(const std::string& group) const {
  const auto found = std::ranges::find(rows_, group, &Row::group);
  return found != rows_.end() ? &*found : nullptr;
}

void ProgressTable::Encode(WireWriter& out) const {
  out.PutCount(size());
  for (const Row& row : rows_) {
    out.Put(row.group);
    out.Put(row.epoch);
    out.Put(row.id);
    out.Put(row.encoded);
  }
}

Status ProgressTable::Decode(WireReader& in) {
  used_ = true;
  rows_.resize(in.TakeCount(kGroupsPerPartitionMax, 1));
  for (Row& row : rows_) {
    row = {in.TakeString(in.left()), in.Take<uint64_t>(), in.TakeId<LogIndex>(), in.TakeString(in.left())};
    if (!ReadSnapshot(row)) in.Fail();
  }
  return in.ok() ? Status() : Error{ErrorCode::kCorrupt, "the share groups of a checkpoint are malformed"};
}

}  // namespace chronik::share
