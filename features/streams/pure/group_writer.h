// SPDX-License-Identifier: Apache-2.0
// The changes of a streams group that both heartbeats and timeouts make. Each is emitted and applied at once.
#pragma once

#include <string>

#include "features/streams/pure/streams_group.h"

namespace chronik::streams {

class GroupWriter {
 public:
  // `group` is a streams group.
  GroupWriter(groups::Core& core, const groups::Topics& topics, groups::Group& group)
      : core_(core), topics_(topics), group_(group), state_(*StreamsGroup::Of(&group)) {}

  void Emit(const Record& record);
  // Writes `value` with the next epoch.
  void BumpEpoch(GroupValue value);
  // Deletes the member's records and its session. The caller decides about the epoch.
  void EraseMember(const std::string& member);
  // Erases the member and bumps the epoch, so that the others get its tasks.
  void RemoveMember(const std::string& member);

  void ExtendSession(const std::string& member, Duration timeout);
  // Starts the member's rebalance timeout if it has tasks to revoke, and ends it otherwise.
  void TimeRevocation(const std::string& member);
  // Keeps the old offsets if there is no memory for the new ones; they only guide the assignor.
  void ReplaceOffsets(TaskOffsets& kept, TaskOffsets offsets);
  // Lets all members hear of the endpoints again, if this member has one.
  void TouchEndpointOf(const Member& member);

 private:
  bool LacksInternalTopics();

  groups::Core& core_;
  const groups::Topics& topics_;
  groups::Group& group_;
  StreamsGroup& state_;
};

}  // namespace chronik::streams
