// SPDX-License-Identifier: Apache-2.0
// The state of one share group (KIP-932): a function of its records, but for the deadlines and caches. Members hold no
// partition exclusively, so an assignment takes effect at once, and is computed instead of stored.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "features/queues/pure/share_assignor.h"
#include "features/queues/pure/share_load.h"
#include "kernel/groups/record.h"

namespace chronik::groups {

size_t BytesOf(const std::string& id, const ShareMemberValue& member);

struct ShareGroup {
  struct Session {
    Instant end;
    std::optional<Instant> overdue;  // when its partitions go to other members; none: they have
  };

  ShareGroupValue value;
  std::map<std::string, ShareMemberValue> members;
  size_t bytes = 0;  // of what the members sent

  std::map<std::string, Session> sessions;
  std::optional<Instant> next_orders;
  std::map<std::string, std::string> refusals;  // by topic: why a partition does not take the group
  bool starting = false;                        // new orders have had no report yet
  ShareTopics topics;                           // those with subscribers
  std::optional<int64_t> topics_version;        // nullopt: `topics` is outdated
  std::map<std::pair<TopicId, int32_t>, ShareLoad> loads;
  SharePlacements placements;

  void Apply(const ShareGroupRecord& record) { value = record.value.value_or(ShareGroupValue()); }
  void Apply(const ShareMemberRecord& record);

  bool deleted() const { return value.epoch == 0; }
  bool IsSubscribedTo(const std::string& topic) const;
  std::string_view StateName() const { return members.empty() ? "Empty" : "Stable"; }
  // Brings `placements` up to date with the members and `topics`.
  void Place();
  std::vector<TopicPartitions> AssignmentOf(const std::string& member) const;
};

}  // namespace chronik::groups
