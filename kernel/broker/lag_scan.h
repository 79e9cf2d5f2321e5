// SPDX-License-Identifier: Apache-2.0
// Adds the lag to a report of groups. Walks their offsets in slices, and asks each leader for a slice of log
// bounds in one request. Shard 0 only.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/base/scan.h"
#include "kernel/cluster/rpc_messages.h"
#include "kernel/controller/cluster_state.h"
#include "kernel/groups/request.h"
#include "kernel/model/reports.h"

namespace chronik::broker {

class LagScan final : public Scan {
 public:
  using Bounds = cluster::LogBoundsResponse;
  using AskLeader = UniqueFunction<void(NodeId, const std::vector<GroupId>&, Callback<Bounds>)>;

  // `offsets` has the coordinator's response for each group of `report`.
  LagScan(const controller::ClusterState& state, model::GroupsReport report, std::vector<groups::Response> offsets,
          AskLeader ask, Callback<model::GroupsReport> done);

 private:
  struct Committed {
    size_t group;  // positions in the report
    size_t topic;
    GroupId partition;
    int64_t offset;  // -1: none
  };
  // Outlives the scan until the last leader has answered.
  struct Sums {
    model::GroupsReport report;
    Callback<model::GroupsReport> done;
    size_t pending = 1;  // the requests, and the scan itself
  };

  size_t Open(size_t list) override;
  void Visit(size_t list, size_t item) override;
  void Finish() override;
  void Ask(NodeId leader, std::vector<Committed> committed);

  const controller::ClusterState& state_;
  const std::vector<groups::Response> offsets_;
  AskLeader ask_;
  const std::shared_ptr<Sums> sums_;
  std::map<NodeId, std::vector<Committed>> unasked_;  // by leader
};

}  // namespace chronik::broker
