// SPDX-License-Identifier: Apache-2.0
// The state of one share group (KIP-932): a function of its records, but for the deadlines and caches. Members hold no
// partition exclusively, so an assignment takes effect at once, and is computed instead of stored.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/groups/record.h"

namespace chronik::groups {

size_t BytesOf(const std::string& id, const ShareMemberValue& member);

struct ShareGroup {
  struct Topic {
    TopicId id;
    std::vector<int32_t> started;  // the partitions that can be assigned
  };

  ShareGroupValue value;
  std::map<std::string, ShareMemberValue> members;
  size_t bytes = 0;  // of what the members sent

  std::map<std::string, Instant> sessions;  // when they end
  std::optional<Instant> next_orders;
  std::map<std::string, std::string> refusals;  // by topic: why a partition does not take the group
  bool starting = false;                        // new orders have had no report yet
  std::map<std::string, Topic> topics;          // those with subscribers
  std::optional<int64_t> topics_version;        // nullopt: `topics` is outdated

  void Apply(const ShareGroupRecord& record) { value = record.value.value_or(ShareGroupValue()); }
  void Apply(const ShareMemberRecord& record);

  bool deleted() const { return value.epoch == 0; }
  bool IsSubscribedTo(const std::string& topic) const;
  std::string_view StateName() const { return members.empty() ? "Empty" : "Stable"; }
  // Each subscriber gets 16 partitions of a topic, or its equal share if that is more. The overlap keeps a slow member
  // from holding up a partition.
  std::vector<TopicPartitions> AssignmentOf(const std::string& member) const;
};

}  // namespace chronik::groups
