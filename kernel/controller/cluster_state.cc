// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/cluster_state.h"

#include <algorithm>

#include "kernel/base/mutation.h"

namespace chronik::controller {

// A leader keeps a silent follower in its ISR for replica_lag_max. If the metadata shows that the follower's node has
// come back with an empty disk meanwhile, that member is gone for good.
std::vector<NodeId> ClusterState::in_sync(GroupId group) const {
  const model::LeaderClaim* const claim = leaders.winner(group);
  const auto place = claim != nullptr ? image->FindGroup(group) : std::nullopt;
  if (!place) return {};
  const metadata::TopicPtr topic = image->FindTopic(place->topic);
  const metadata::Partition& partition = topic->partitions[static_cast<size_t>(place->partition.value)];
  std::vector<NodeId> nodes;
  for (const ReplicaId member : claim->in_sync) {
    const bool replaced = member.generation() < image->MemberOf(partition, member.node()).generation();
    if (!replaced || CHRONIK_MUTANT(lost_disk_stays_in_sync)) nodes.push_back(member.node());
  }
  std::sort(nodes.begin(), nodes.end());
  nodes.erase(std::unique(nodes.begin(), nodes.end()), nodes.end());
  return nodes;
}

}  // namespace chronik::controller
