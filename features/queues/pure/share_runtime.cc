// SPDX-License-Identifier: Apache-2.0
#include "features/queues/pure/share_runtime.h"

#include <algorithm>

namespace chronik::groups {

ShareRuntime& RuntimeOf(ShareGroup& group) {
  if (!group.runtime.has_value()) group.runtime.emplace<ShareRuntime>();
  return std::any_cast<ShareRuntime&>(group.runtime);
}

// A member that has crashed stays until its session ends. Its partitions do not wait for that, unless another member
// would get a second leader: the record that caused the crash would then fail the records of both.
void PlaceMembers(ShareGroup& group) {
  ShareRuntime& runtime = RuntimeOf(group);
  std::map<std::vector<std::string>, std::vector<std::string>> by_subscription;
  for (const auto& [id, member] : group.members) by_subscription[member.topics].push_back(id);
  const auto is_live = [&runtime](const std::string& id) {
    return !runtime.sessions.contains(id) || runtime.sessions.at(id).overdue;
  };
  const SharePlacements before = std::exchange(runtime.placements, {});
  for (auto& [subscription, ids] : by_subscription) {
    const size_t live = ids.size() - std::ranges::stable_partition(ids, is_live).size();
    ids.resize(std::clamp(CountLeaders(runtime.topics, subscription), live, ids.size()));
    runtime.placements.merge(PlaceShareMembers(runtime.topics, subscription, ids, before));
  }
}

std::vector<TopicPartitions> AssignmentOf(ShareGroup& group, const std::string& member) {
  const ShareRuntime& runtime = RuntimeOf(group);
  const auto placement = runtime.placements.find(member);
  if (placement == runtime.placements.end()) return {};
  return PartitionsAt(runtime.topics, group.members.at(member).topics, placement->second);
}

}  // namespace chronik::groups
