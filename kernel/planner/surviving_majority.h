// SPDX-License-Identifier: Apache-2.0
// Decides whether a partition keeps all its records and a majority if this node gives up its replica.
#pragma once

#include <map>
#include <optional>
#include <utility>

#include "kernel/metadata/image.h"

namespace chronik::planner {

using LogPosition = std::pair<Term, LogIndex>;

// The evidence about another node's replica. The ISR alone proves nothing: an idle follower stays in it without a disk.
struct Witness {
  bool in_sync = false;
  bool writes = false;  // its node has just completed a write to each store, and reports no fault of this replica
  std::optional<LogPosition> end_before = {};  // that test
  std::optional<LogPosition> end_after = {};
};

bool HasSurvivingMajority(const metadata::Partition& partition, const std::map<NodeId, Witness>& others);

}  // namespace chronik::planner
