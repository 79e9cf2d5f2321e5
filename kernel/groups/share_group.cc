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

std::vector<TopicPartitions> ShareGroup::AssignmentOf(const std::string& member) const {
  constexpr size_t kPartitionsMin = 16;
  std::vector<TopicPartitions> assignment;
  for (const std::string& name : members.at(member).topics) {
    const auto topic = topics.find(name);
    if (topic == topics.end() || topic->second.started.empty()) continue;
    size_t subscribers = 1;
    size_t rank = 0;
    for (const auto& [id, other] : members) {
      if (id == member || !std::ranges::binary_search(other.topics, name)) continue;
      ++subscribers;
      rank += id < member ? 1 : 0;
    }
    const std::vector<int32_t>& all = topic->second.started;
    const size_t count = std::min(all.size(), std::max(kPartitionsMin, (all.size() + subscribers - 1) / subscribers));
    std::vector<int32_t> own(count);
    for (size_t i = 0; i < count; ++i) own[i] = all[(rank * all.size() / subscribers + i) % all.size()];
    std::ranges::sort(own);
    assignment.push_back({topic->second.id, std::move(own)});
  }
  return assignment;
}

}  // namespace chronik::groups
