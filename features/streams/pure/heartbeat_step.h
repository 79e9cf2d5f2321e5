// SPDX-License-Identifier: Apache-2.0
// Serves one heartbeat that admission.h has accepted. For a member that stays, it updates in turn
//   1. the member,
//   2. the group's epoch, if members, topics or configs have changed,
//   3. the target assignment of that epoch (assignor.h),
//   4. the member's current assignment (reconcile.h).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "features/streams/pure/group_writer.h"
#include "features/streams/pure/requests.h"

namespace chronik::streams {

class HeartbeatStep {
 public:
  // `group` is a streams group.
  HeartbeatStep(groups::Core& core, const groups::Topics& topics, groups::Group& group, const Heartbeat& heartbeat);

  HeartbeatReply Run();

 private:
  HeartbeatReply Leave();
  HeartbeatReply Stay();
  // Returns true if the assignor has to see the change.
  bool UpdateMember();
  void UpdateSession();
  void UpdateEpoch(const Layout& layout, bool member_changed);
  // Returns the reason if the assignment has to wait.
  std::optional<std::string> UpdateTargets(const Layout& layout);
  bool ReserveMemory(const Layout& layout);
  void Assign(const Layout& layout);
  // Returns true if the member's tasks have changed.
  bool UpdateCurrent();
  bool MustSendTasks(bool tasks_changed);
  std::vector<GroupStatus> Statuses(const Layout& layout, const std::optional<std::string>& delay) const;

  bool joins() const { return request_.member_epoch == groups::kJoiningEpoch; }

  groups::Core& core_;
  const groups::Topics& topics_;
  groups::Group& group_;
  StreamsGroup& state_;
  GroupWriter writer_;
  const Heartbeat& heartbeat_;
  const HeartbeatRequest& request_;
  const GroupSettings& settings_;
  const std::string& id_;
  const std::optional<Tasks> owned_;
};

}  // namespace chronik::streams
