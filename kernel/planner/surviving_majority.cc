// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/surviving_majority.h"

#include <algorithm>

#include "kernel/base/mutation.h"

namespace chronik::planner {

bool HasSurvivingMajority(const metadata::Partition& partition, const std::map<NodeId, Witness>& others) {
  std::optional<LogPosition> longest;
  for (const auto& [node, witness] : others) longest = std::max(longest, witness.end_before);
  const auto counts = [&](NodeId node) {
    if (!others.contains(node)) return false;
    const Witness& witness = others.at(node);
    if (CHRONIK_MUTANT(idle_isr_is_proof)) return witness.in_sync;
    return witness.in_sync && witness.writes && witness.end_before && witness.end_after >= longest;
  };
  const auto has_majority = [&](const std::vector<NodeId>& voters) {
    return voters.empty() || 2 * std::ranges::count_if(voters, counts) > std::ssize(voters);
  };
  return has_majority(partition.Voters()) && has_majority(partition.PreviousVoters());
}

}  // namespace chronik::planner
