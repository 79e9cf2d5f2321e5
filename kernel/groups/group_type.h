// SPDX-License-Identifier: Apache-2.0
// The protocol of a type of group that a feature serves. The coordinator replays, renews and lists such groups, keeps
// their offsets, and passes everything else on. Pure; all calls run within the coordinator's Replay, Start or Step.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "kernel/groups/request.h"

namespace chronik::groups {

class Core;
class Topics;
struct Group;
struct Output;

class GroupType {
 public:
  virtual ~GroupType() = default;

  // As in ListGroups; one of kGroupTypes.
  virtual std::string_view name() const = 0;
  // Gets each record of a kind that record.h does not know, and skips those of other types.
  virtual Status Replay(ByteView /*key*/, std::optional<ByteView> /*value*/) { return {}; }
  // Called for each of its groups after the replay. It must emit no record.
  virtual void Start(Group& group) = 0;
  // Responds to a request that the coordinator does not serve itself.
  virtual void Step(uint64_t token, const Request& request) = 0;
  // The time given to Core::WakeBy has come.
  virtual void Wake(Group& group, Output& output) = 0;
  // For a group without members. Returns true if the type deletes it, now or in later steps; otherwise the coordinator
  // deletes its offsets and records.
  virtual bool Delete(Group& /*group*/) { return false; }
  // A subscribed topic was replaced, so members that keep a position must join again and read the group's offsets.
  virtual void RestartMembers(Group& /*group*/) {}
};

// Both arguments outlive the result.
using MakeGroupType = std::function<std::unique_ptr<GroupType>(Core&, const Topics&)>;
using GroupTypes = std::vector<MakeGroupType>;

}  // namespace chronik::groups
