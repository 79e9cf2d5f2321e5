// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/log_comparison.h"

#include <algorithm>
#include <array>
#include <format>
#include <unordered_map>

namespace chronik::ctl {
namespace {

// By key: the offset of its value at the source and in the copy, or -1.
using LastValues = std::unordered_map<std::string, std::array<int64_t, 2>>;

std::string Lacks(bool copy, int64_t offset) {
  return std::format("{} lacks the record at offset {}", copy ? "the copy" : "the source", offset);
}

void NoteValue(LastValues& values, size_t side, const ComparedRecord& record) {
  values.try_emplace(record.key, std::array<int64_t, 2>{-1, -1}).first->second.at(side) =
      record.tombstone ? -1 : record.offset;
}

}  // namespace

Comparison CompareLogs(const ComparedLog& source, const ComparedLog& copy, const ComparedRange& range) {
  int64_t start = 0;
  const auto is_deleted = [&](int64_t offset) {
    if (offset >= start) start = std::max(source.start(), range.promoted ? copy.start() : 0);
    return offset < start;
  };
  const auto offset_of = [](const std::optional<ComparedRecord>& record) {
    return record ? record->offset : INT64_MAX;
  };
  uint64_t equal = 0;
  LastValues values;
  std::array records = {source.next(), copy.next()};
  for (int64_t at = 0; (at = std::min(offset_of(records[0]), offset_of(records[1]))) < range.end;) {
    const bool in_both = offset_of(records[0]) == offset_of(records[1]);
    if (in_both && records[0] != records[1]) return {equal, std::format("the records at offset {} differ", at)};
    if (!in_both && !range.compacted && !is_deleted(at)) return {equal, Lacks(offset_of(records[0]) == at, at)};
    equal += in_both ? 1 : 0;
    for (const size_t side : {0U, 1U}) {
      std::optional<ComparedRecord>& record = records.at(side);
      if (!record || record->offset != at) continue;
      if (range.compacted && !range.written_since) NoteValue(values, side, *record);
      record = (side == 0 ? source : copy).next();
    }
  }
  std::erase_if(values, [](const auto& value) { return value.second[0] == value.second[1]; });
  // A later record of the same key explains a difference.
  for (auto later = records[0]; later && !values.empty(); later = source.next()) values.erase(later->key);
  for (const auto& [key, offsets] : values) {
    if (const int64_t at = std::ranges::max(offsets); !is_deleted(at)) return {equal, Lacks(offsets[0] == at, at)};
  }
  return {equal, ""};
}

}  // namespace chronik::ctl
