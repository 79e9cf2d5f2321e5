// SPDX-License-Identifier: Apache-2.0
// The progress of links, as nodes report it to each other and to operators.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/metadata/link.h"
#include "kernel/metadata/link_cut.h"

namespace chronik::link {

// A failure that lasts so long is more than an election on either side.
inline constexpr std::chrono::seconds kStuckAfter{10};

// From the leader of a linked partition. Negative values are unknown. For a partition that a failback has left behind,
// `lag` is the number of offsets that it still has.
struct CopyReport {
  Offset end{-1};
  int64_t lag = -1;  // in offsets
  int64_t lag_ms = -1;
  int64_t gain_per_second = 0;  // the rate at which the lag shrinks
  bool drained = false;
  bool sealed = false;
  std::string problem = {};
  bool stuck = false;      // the problem has lasted for kStuckAfter
  Offset kept_before{-1};  // see Kept
  std::optional<metadata::Cut> cut = {};
  int64_t missed = 0;  // offsets; see Missed
};

struct Remarks {
  std::vector<std::string> problems;  // these keep a link from being created or promoted
  std::vector<std::string> notes;
};

// From the leader of the metadata.
struct RoundReport {
  int64_t lag_ms = -1;                      // the age of the last catalog that has been applied in full
  std::set<std::string> moved_groups = {};  // they have offsets of their own here
  std::set<std::string> stuck_topics = {};
};

struct Reports {
  std::map<GroupId, CopyReport> copies;
  std::map<std::string, Remarks> remarks;     // by link, from the leader of the metadata
  std::map<std::string, RoundReport> rounds;  // likewise

  CopyReport Of(GroupId partition) const { return copies.contains(partition) ? copies.at(partition) : CopyReport(); }
};

// The result of `link check`.
struct Survey {
  std::string source_cluster;
  std::vector<std::string> topics;
  std::vector<std::string> groups;
  Remarks remarks;
};

}  // namespace chronik::link
