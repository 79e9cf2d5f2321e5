// SPDX-License-Identifier: Apache-2.0
// The deadlines, loads and assignments of one share group. Members hold no partition exclusively, so an assignment
// takes effect at once, and is computed instead of stored.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "features/queues/pure/share_assignor.h"
#include "features/queues/pure/share_load.h"
#include "kernel/groups/share_group.h"

namespace chronik::groups {

struct ShareRuntime {
  struct Session {
    Instant end;
    std::optional<Instant> overdue;  // when its partitions go to other members; none: they have
    NodeId leader = {};              // of its partitions, if it has a single one
    Instant paused_until = {};
  };

  std::map<std::string, Session> sessions;
  std::optional<Instant> next_orders;
  std::map<std::string, std::string> refusals;  // by topic: why a partition does not take the group
  bool starting = false;                        // new orders have had no report yet
  ShareTopics topics;                           // those with subscribers
  std::map<std::pair<TopicId, int32_t>, ShareLoad> loads;
  SharePlacements placements;
  Duration assignment_interval{};    // of the latest heartbeat
  std::optional<Instant> placed_at;  // of the last change of the placements
  bool placement_due = false;        // the assignment interval holds a change back
};

// Creates it at the first call.
ShareRuntime& RuntimeOf(ShareGroup& group);
// Brings the placements up to date with the members and the topics, unless the assignment interval holds that back.
// True if it makes a change that was held back.
bool PlaceMembers(ShareGroup& group, Instant now);
// Call it for each heartbeat. Returns for how long the member is to have no partitions, because it moves to another
// leader. It finishes its records meanwhile, so that a crash does not fail those of both leaders.
Duration PauseForMove(ShareGroup& group, const std::string& member, Instant now);
std::vector<TopicPartitions> AssignmentOf(ShareGroup& group, const std::string& member);

}  // namespace chronik::groups
