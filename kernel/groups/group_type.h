// SPDX-License-Identifier: Apache-2.0
// The protocol of a type of group that a feature serves. The coordinator stores, replays, renews and lists such groups,
// and passes everything else on. Pure; all calls run within the coordinator's Start or Step.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "kernel/groups/request.h"

namespace chronik::groups {

class Core;
class Topics;
struct Group;
struct Output;

class GroupType {
 public:
  virtual ~GroupType() = default;

  // Called for each of its groups after the replay. It must emit no record.
  virtual void Start(Group& group) = 0;
  // Responds to a request that the coordinator does not serve itself.
  virtual void Step(uint64_t token, const Request& request) = 0;
  // The time given to Core::WakeBy has come.
  virtual void Wake(Group& group, Output& output) = 0;
  // Deletes a group without members, now or in later steps.
  virtual void Delete(Group& group) = 0;
};

// Both arguments outlive the result.
using MakeGroupType = std::function<std::unique_ptr<GroupType>(Core&, const Topics&)>;

}  // namespace chronik::groups
