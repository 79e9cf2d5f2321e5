// SPDX-License-Identifier: Apache-2.0
#include "kernel/groups/share_group.h"

#include <algorithm>

namespace chronik::groups {

size_t BytesOf(const std::string& id, const ShareMemberValue& member) {
  size_t bytes = 2 * id.size() + member.rack.value_or("").size() + member.client_id.size() + member.client_host.size();
  for (const std::string& topic : member.topics) bytes += sizeof(std::string) + topic.size();
  return bytes;
}

void ShareGroup::Apply(const ShareMemberRecord& record) {
  if (const auto old = members.extract(record.member)) bytes -= BytesOf(record.member, old.mapped());
  if (!record.value) return void(sessions.erase(record.member));
  members[record.member] = *record.value;
  bytes += BytesOf(record.member, *record.value);
}

bool ShareGroup::IsSubscribedTo(const std::string& topic) const {
  return std::ranges::any_of(
      members, [&](const auto& member) { return std::ranges::binary_search(member.second.topics, topic); });
}

// A member that has crashed stays until its session ends. Its partitions do not wait for that, unless another member
// would get a second leader: the record that caused the crash would then fail the records of both.
void ShareGroup::Place() {
  std::map<std::vector<std::string>, std::vector<std::string>> by_subscription;
  for (const auto& [id, member] : members) by_subscription[member.topics].push_back(id);
  const auto is_live = [this](const std::string& id) { return !sessions.contains(id) || sessions.at(id).overdue; };
  const SharePlacements before = std::exchange(placements, {});
  for (auto& [subscription, ids] : by_subscription) {
    const size_t live = ids.size() - std::ranges::stable_partition(ids, is_live).size();
    ids.resize(std::clamp(CountLeaders(topics, subscription), live, ids.size()));
    placements.merge(PlaceShareMembers(topics, subscription, ids, before));
  }
}

std::vector<TopicPartitions> ShareGroup::AssignmentOf(const std::string& member) const {
  const auto placement = placements.find(member);
  if (placement == placements.end()) return {};
  return PartitionsAt(topics, members.at(member).topics, placement->second);
}

}  // namespace chronik::groups
