// SPDX-License-Identifier: Apache-2.0
// Reports consumer groups with their lag. A coordinator has the committed offsets, and asks the partitions' leaders for
// the bounds of their logs. Shard 0 only.
#pragma once

#include <vector>

#include "kernel/broker/group_router.h"
#include "kernel/cluster/rpc_messages.h"
#include "kernel/controller/context.h"
#include "kernel/model/reports.h"

namespace chronik::broker {

class GroupReporter {
 public:
  // Bounds the work for a report and its size. A node with more groups reports the first ones by id.
  static constexpr size_t kGroupsPerNodeMax = 2000;

  // `router` is that of shard 0.
  GroupReporter(controller::Context& context, GroupRouter& router);

  // The groups that this node coordinates.
  void DescribeOwn(Callback<model::GroupsReport> done);
  // Those of all connected nodes.
  void DescribeAll(Callback<model::GroupsReport> done);

 private:
  using Bounds = cluster::LogBoundsResponse;

  bool SendsMissed() const;
  void AskLeader(NodeId leader, const std::vector<GroupId>& groups, Callback<Bounds> done);
  void ReadBounds(const std::vector<GroupId>& groups, Callback<Bounds> done);

  controller::Context& context_;
  GroupRouter& router_;
};

}  // namespace chronik::broker
