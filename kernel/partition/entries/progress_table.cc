// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/entries/progress_table.h"

#include <algorithm>
#include <string_view>

namespace chronik::share {
namespace {

enum EntryType : uint8_t { kStartEntry = 1, kUpdateEntry = 2, kDeleteEntry = 3, kLaterStartEntry = 4 };

constexpr metadata::ClusterVersion kManyGroupsVersion = 5;
constexpr size_t kFirstGroupsMax = 100;  // for kStartEntry

Bytes NamingEntry(uint8_t type, const std::string& group, uint64_t epoch, std::string_view progress) {
  WireWriter out;
  out.Put(type);
  out.Put(group);
  out.Put(epoch);
  out.PutRaw(AsBytes(progress));
  return Bytes::Copy(out.bytes());
}

}  // namespace

size_t GroupsPerPartitionMax(metadata::ClusterVersion version) {
  return version < kManyGroupsVersion ? kFirstGroupsMax : kGroupsPerPartitionMax;
}

Bytes ProgressTable::StartEntry(const std::string& group, uint64_t epoch, const Progress& progress,
                                metadata::ClusterVersion version) {
  return NamingEntry(version < kManyGroupsVersion ? kStartEntry : kLaterStartEntry, group, epoch,
                     EncodeProgress(progress));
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

Status ProgressTable::Apply(LogIndex index, ByteView entry) {
  WireReader in(entry);
  const auto type = in.Take<uint8_t>();
  if (type < kStartEntry || type > kLaterStartEntry)
    return Error{ErrorCode::kUnsupportedVersion, "a share entry has the unknown type " + std::to_string(type)};
  Row row = type == kUpdateEntry ? Row{"", 0, LogIndex(in.TakeVarint()), ""}
                                 : Row{in.TakeString(in.left()), in.Take<uint64_t>(), index, ""};
  row.encoded = AsText(in.TakeRaw(in.left()));
  if (!in.ok() || (type != kDeleteEntry && !DecodeProgress(AsBytes(row.encoded)).ok()))
    return Error{ErrorCode::kCorrupt, "a share entry is malformed"};

  used_ = true;
  if (type == kUpdateEntry) {
    if (const auto known = std::ranges::find(rows_, row.id, &Row::id); known != rows_.end())
      known->encoded = std::move(row.encoded);
    return {};
  }
  // A row has this index only after Rewind.
  std::erase_if(rows_,
                [&](const Row& old) { return old.id == index || (old.group == row.group && old.epoch < row.epoch); });
  const size_t groups_max = type == kStartEntry ? kFirstGroupsMax : kGroupsPerPartitionMax;
  if (type != kDeleteEntry && Find(row.group) == nullptr && size() < groups_max) rows_.push_back(std::move(row));
  return {};
}

bool ProgressTable::Differs(ByteView entry) const {
  WireReader in(entry);
  if (in.Take<uint8_t>() != kUpdateEntry) return false;
  const auto row = std::ranges::find(rows_, LogIndex(in.TakeVarint()), &Row::id);
  return row == rows_.end() || row->encoded != AsText(in.TakeRaw(in.left()));
}

void ProgressTable::Rewind(Offset next) {
  for (Row& row : rows_) row.encoded = EncodeProgress({std::min(row.progress().start, next)});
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
    if (!DecodeProgress(AsBytes(row.encoded)).ok()) in.Fail();
  }
  return in.ok() ? Status() : Error{ErrorCode::kCorrupt, "the share groups of a checkpoint are malformed"};
}

}  // namespace chronik::share
