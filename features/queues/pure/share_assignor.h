// SPDX-License-Identifier: Apache-2.0
// Assigns the partitions of a share group. Pure.
//
// A client with several leaders either waits at the idle ones in turn, or buffers records of all of them, which one
// crash then fails together. So a member gets a single leader unless there are fewer members than leaders. Every leader
// has a member, and the spare members go to the backlog. The members of a leader divide its partitions, and share those
// that have a backlog. All members share a partition that its own ones neglect. Members with different subscriptions
// are placed independently.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "kernel/groups/record.h"

namespace chronik::groups {

struct ShareTopic {
  struct Partition {
    int32_t index = 0;
    NodeId leader = {};
    bool busy = false;
    bool backlog = false;
    bool neglected = false;
  };

  TopicId id;
  std::vector<Partition> started;  // the partitions that can be assigned, ascending
};

// A member's place. Its partitions follow from this, so they take no memory.
struct SharePlacement {
  std::vector<NodeId> leaders;
  size_t rank = 0;  // among the members that have the same leader and subscription
  size_t members = 1;
  friend bool operator==(const SharePlacement&, const SharePlacement&) = default;
};

using ShareTopics = std::map<std::string, ShareTopic>;
using SharePlacements = std::map<std::string, SharePlacement>;  // by member

size_t CountLeaders(const ShareTopics& topics, const std::vector<std::string>& subscription);

// Places members that all subscribe to `subscription`. As many as possible keep their leader of `before`, the first
// ones first.
SharePlacements PlaceShareMembers(const ShareTopics& topics, const std::vector<std::string>& subscription,
                                  const std::vector<std::string>& members, const SharePlacements& before);

std::vector<TopicPartitions> PartitionsAt(const ShareTopics& topics, const std::vector<std::string>& subscription,
                                          const SharePlacement& placement);

}  // namespace chronik::groups
