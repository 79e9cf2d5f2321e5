// SPDX-License-Identifier: Apache-2.0
// The progress of links, as nodes report it to each other and to operators.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/metadata/link.h"

namespace chronik::link {

// From the leader of a linked partition. Negative values are unknown.
struct CopyReport {
  Offset end{-1};
  int64_t lag = -1;  // in offsets
  int64_t lag_ms = -1;
  int64_t gain_per_second = 0;  // the rate at which the lag shrinks
  bool drained = false;
  bool sealed = false;
  std::string problem = {};
};

struct Remarks {
  std::vector<std::string> problems;  // these keep a link from being created or promoted
  std::vector<std::string> notes;
};

struct Reports {
  std::map<GroupId, CopyReport> copies;
  std::map<std::string, Remarks> remarks;  // by link, from the leader of the metadata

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
