// SPDX-License-Identifier: Apache-2.0
// Compares the committed records of a partition with those of its copy. Either side may be compacted at its own pace,
// and the source may be ahead. The copy may have records that the source has deleted.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace chronik::ctl {

struct ComparedRecord {
  int64_t offset = 0;
  std::string key = {};
  bool tombstone = false;
  std::string content = {};  // timestamp, value and headers
  friend bool operator==(const ComparedRecord&, const ComparedRecord&) = default;
};

struct ComparedLog {
  std::function<std::optional<ComparedRecord>()> next;  // empty at the end
  std::function<int64_t()> start;                       // as of now
};

struct Comparison {
  uint64_t equal = 0;
  std::string difference;  // the first one
};

struct ComparedRange {
  int64_t end = 0;  // the copy has to have the source's records below this offset
  bool compacted = false;
  bool promoted = false;       // the copy has its own retention
  bool written_since = false;  // after the promotion, so compaction may have removed any key from the copy
};

// For a compacted log it keeps the keys in memory.
Comparison CompareLogs(const ComparedLog& source, const ComparedLog& copy, const ComparedRange& range);

}  // namespace chronik::ctl
