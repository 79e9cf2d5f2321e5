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
  if (!record.value) return;
  members[record.member] = *record.value;
  bytes += BytesOf(record.member, *record.value);
}

bool ShareGroup::IsSubscribedTo(const std::string& topic) const {
  return std::ranges::any_of(
      members, [&](const auto& member) { return std::ranges::binary_search(member.second.topics, topic); });
}

}  // namespace chronik::groups
