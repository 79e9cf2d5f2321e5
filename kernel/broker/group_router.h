// SPDX-License-Identifier: Apache-2.0
// The way to the group coordinators on this broker. See broker.h for the threading rules.
#pragma once

#include <optional>
#include <string>

#include "kernel/base/async.h"
#include "kernel/groups/request.h"
#include "kernel/model/partition_ref.h"

namespace chronik::broker {

class GroupRouter {
 public:
  virtual ~GroupRouter() = default;

  // The partition of `__consumer_offsets` whose leader coordinates the group; empty while that topic does not exist.
  virtual std::optional<model::PartitionRef> CoordinatorOf(const std::string& group) const = 0;
  // Creates `__consumer_offsets` unless it exists.
  virtual void PrepareGroups(Callback<Status> done) = 0;
  // Lists the groups of all coordinators on this broker. kCoordinatorLoadInProgress if one is still loading.
  virtual void ListGroups(groups::ListGroups request, Callback<groups::ListGroupsReply> done) = 0;
  // kNotCoordinator unless the group's coordinator is on this broker.
  virtual void AskGroup(const std::string& group, groups::Request request, Callback<groups::Response> done) = 0;
};

}  // namespace chronik::broker
