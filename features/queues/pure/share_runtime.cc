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
bool PlaceMembers(ShareGroup& group, Instant now) {
  ShareRuntime& runtime = RuntimeOf(group);
  std::map<std::vector<std::string>, std::vector<std::string>> by_subscription;
  for (const auto& [id, member] : group.members) by_subscription[member.topics].push_back(id);
  const auto is_live = [&runtime](const std::string& id) {
    return !runtime.sessions.contains(id) || runtime.sessions.at(id).overdue;
  };
  SharePlacements placements;
  for (auto& [subscription, ids] : by_subscription) {
    const size_t live = ids.size() - std::ranges::stable_partition(ids, is_live).size();
    ids.resize(std::clamp(CountLeaders(runtime.topics, subscription), live, ids.size()));
    placements.merge(PlaceShareMembers(runtime.topics, subscription, ids, runtime.placements));
  }
  const bool changes = placements != runtime.placements;
  const bool early = runtime.placed_at && now < *runtime.placed_at + runtime.assignment_interval;
  const bool was_due = std::exchange(runtime.placement_due, changes && early);
  if (!changes || early) return false;
  runtime.placements = std::move(placements);
  if (!runtime.placements.empty()) runtime.placed_at = now;
  return was_due;
}

Duration PauseForMove(ShareGroup& group, const std::string& member, Instant now) {
  constexpr std::chrono::seconds kMovePause{1};  // an acknowledgement may wait behind a fetch, for 500 ms by default
  ShareRuntime& runtime = RuntimeOf(group);
  ShareRuntime::Session& session = runtime.sessions.at(member);
  const auto placed = runtime.placements.find(member);
  const bool single = placed != runtime.placements.end() && placed->second.leaders.size() == 1;
  const NodeId before = std::exchange(session.leader, single ? placed->second.leaders.front() : NodeId());
  const auto is_busy_there = [before](const auto& load) {
    return load.second.leader() == before && load.second.busy();
  };
  if (single && before != session.leader && before != NodeId() && std::ranges::any_of(runtime.loads, is_busy_there))
    session.paused_until = now + kMovePause;
  return std::max(session.paused_until - now, Duration(0));
}

std::vector<TopicPartitions> AssignmentOf(ShareGroup& group, const std::string& member) {
  const ShareRuntime& runtime = RuntimeOf(group);
  const auto placement = runtime.placements.find(member);
  if (placement == runtime.placements.end()) return {};
  return PartitionsAt(runtime.topics, group.members.at(member).topics, placement->second);
}

}  // namespace chronik::groups
