// SPDX-License-Identifier: Apache-2.0
// The leader and the ISR of each partition, as last reported.
#pragma once

#include <unordered_map>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/model/partition_ref.h"

namespace chronik::membership {

class LeaderTable {
 public:
  // `first_hand`: from the local replica, which overrides an announcement of the same epoch.
  void SetLeader(GroupId group, model::LeaderInfo leader, bool first_hand);
  void SetInSync(GroupId group, int32_t epoch, std::vector<NodeId> nodes);
  void ForgetNode(NodeId node);
  void ForgetGroup(GroupId group) { entries_.erase(group); }

  model::LeaderInfo leader(GroupId group) const;
  std::vector<NodeId> in_sync(GroupId group) const;

 private:
  struct Entry {
    model::LeaderInfo leader;
    int32_t in_sync_epoch = -1;
    std::vector<NodeId> in_sync;
  };

  std::unordered_map<GroupId, Entry> entries_;
};

}  // namespace chronik::membership
