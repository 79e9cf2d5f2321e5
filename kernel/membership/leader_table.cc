// SPDX-License-Identifier: Apache-2.0
#include "kernel/membership/leader_table.h"

#include <utility>

namespace chronik::membership {

void LeaderTable::SetLeader(GroupId group, model::LeaderInfo leader, bool first_hand) {
  model::LeaderInfo& known = entries_[group].leader;
  if (leader.epoch > known.epoch || (leader.epoch == known.epoch && (first_hand || known.leader == NodeId(0))))
    known = leader;
}

void LeaderTable::SetInSync(GroupId group, int32_t epoch, std::vector<NodeId> nodes) {
  Entry& entry = entries_[group];
  if (epoch < entry.in_sync_epoch) return;
  entry.in_sync_epoch = epoch;
  entry.in_sync = std::move(nodes);
}

void LeaderTable::ForgetNode(NodeId node) {
  for (auto& [group, entry] : entries_) {
    if (entry.leader.leader == node) entry.leader.leader = NodeId(0);
  }
}

model::LeaderInfo LeaderTable::leader(GroupId group) const {
  const auto found = entries_.find(group);
  return found == entries_.end() ? model::LeaderInfo{} : found->second.leader;
}

std::vector<NodeId> LeaderTable::in_sync(GroupId group) const {
  const auto found = entries_.find(group);
  return found == entries_.end() ? std::vector<NodeId>{} : found->second.in_sync;
}

}  // namespace chronik::membership
