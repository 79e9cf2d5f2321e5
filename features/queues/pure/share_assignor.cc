// SPDX-License-Identifier: Apache-2.0
#include "features/queues/pure/share_assignor.h"
#include "kernel/base/invariant.h"

#include <algorithm>

namespace chronik::groups {
namespace {

constexpr size_t kSharedBacklogsMax = 16;  // for each member, which bounds its share session

struct OfferedPartition {
  TopicId topic;
  ShareTopic::Partition partition;
};

struct LeaderMembers {
  uint64_t weight = 0;
  size_t quota = 1;
  std::vector<std::string> members;

  bool has_room() const { return members.size() < quota; }
};

std::vector<OfferedPartition> Offered(const ShareTopics& topics, const std::vector<std::string>& subscription) {
  std::vector<OfferedPartition> all;
  for (const std::string& name : subscription) {
    const auto topic = topics.find(name);
    if (topic == topics.end()) continue;
    for (const ShareTopic::Partition& partition : topic->second.started) all.push_back({topic->second.id, partition});
  }
  return all;
}

// A backlog draws all spare members from idle leaders, but only some from busy ones, which would fall behind in turn.
std::map<NodeId, LeaderMembers> Apportion(const std::vector<OfferedPartition>& offered, size_t members) {
  const bool any_backlog = std::ranges::any_of(offered, [](const auto& one) { return one.partition.backlog; });
  std::map<NodeId, LeaderMembers> leaders;
  for (const auto& [topic, partition] : offered) {
    uint64_t& weight = leaders[partition.leader].weight;
    if (partition.busy || !any_backlog) ++weight;
    if (partition.backlog) ++weight;
  }
  const auto needs_less = [](const auto& a, const auto& b) {
    return a.second.weight * b.second.quota < b.second.weight * a.second.quota;
  };
  for (size_t placed = leaders.size(); placed < members && !leaders.empty(); ++placed)
    ++std::ranges::max_element(leaders, needs_less)->second.quota;
  return leaders;
}

}  // namespace

size_t CountLeaders(const ShareTopics& topics, const std::vector<std::string>& subscription) {
  return Apportion(Offered(topics, subscription), 0).size();
}

SharePlacements PlaceShareMembers(const ShareTopics& topics, const std::vector<std::string>& subscription,
                                  const std::vector<std::string>& members, const SharePlacements& before) {
  std::map<NodeId, LeaderMembers> leaders = Apportion(Offered(topics, subscription), members.size());
  std::vector<std::string> moving;
  for (const std::string& member : members) {
    const auto old = before.find(member);
    const auto leader = old != before.end() ? leaders.find(old->second.leaders.front()) : leaders.end();
    const bool stays = leader != leaders.end() && leader->second.has_room();
    (stays ? leader->second.members : moving).push_back(member);
  }

  SharePlacements placements;
  size_t turn = 0;
  for (auto& [id, leader] : leaders) {
    for (; leader.has_room() && !moving.empty(); moving.pop_back()) leader.members.push_back(moving.back());
    // With too few members, the leaders are dealt out in turn.
    if (members.size() < leaders.size()) leader.members = {members[turn++ % members.size()]};
    std::ranges::sort(leader.members);
    for (size_t rank = 0; rank < leader.members.size(); ++rank) {
      SharePlacement& placement = placements[leader.members[rank]];
      placement.leaders.push_back(id);
      placement.rank = rank;
      placement.members = leader.members.size();
    }
  }
  return placements;
}

std::vector<TopicPartitions> PartitionsAt(const ShareTopics& topics, const std::vector<std::string>& subscription,
                                          const SharePlacement& placement) {
  CHRONIK_CHECK(placement.rank < placement.members) << "a member has no place among those of its leader";
  const std::vector<OfferedPartition> offered = Offered(topics, subscription);
  std::vector<size_t> near;  // at the member's leaders
  std::vector<size_t> chosen;
  for (size_t at = 0; at < offered.size(); ++at) {
    if (std::ranges::binary_search(placement.leaders, offered[at].partition.leader)) {
      near.push_back(at);
    } else if (offered[at].partition.neglected && chosen.size() < kSharedBacklogsMax) {
      chosen.push_back(at);
    }
  }
  const size_t first = placement.rank * near.size() / placement.members;
  const size_t own = std::max<size_t>(1, (placement.rank + 1) * near.size() / placement.members - first);
  for (size_t i = 0; i < near.size() && chosen.size() < own + kSharedBacklogsMax; ++i) {
    const size_t at = near[(first + i) % near.size()];
    if (i < own || offered[at].partition.backlog) chosen.push_back(at);
  }
  std::ranges::sort(chosen);

  std::vector<TopicPartitions> assignment;
  for (const size_t at : chosen) {
    if (assignment.empty() || assignment.back().topic != offered[at].topic)
      assignment.push_back({offered[at].topic, {}});
    assignment.back().partitions.push_back(offered[at].partition.index);
  }
  return assignment;
}

}  // namespace chronik::groups
