// SPDX-License-Identifier: Apache-2.0
// Carries a link's requests between nodes: for their reports, and to commit copied offsets. Shard 0 only.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "kernel/cluster/rpc.h"
#include "kernel/controller/context.h"
#include "kernel/groups/request.h"
#include "kernel/linking/messages.h"

namespace chronik::linking {

// The parts of broker::GroupRouter that links need.
struct Coordinators {
  std::function<void(Callback<Status>)> prepare;
  std::function<std::optional<model::PartitionRef>(const std::string& group)> locate;
  std::function<void(const groups::OffsetCommit&, Callback<groups::Response>)> commit;
};

class Exchange {
 public:
  Exchange(controller::Context& context, Coordinators coordinators, std::function<link::Reports()> own_reports);

  // Nodes that do not respond are left out.
  void GatherReports(Callback<link::Reports> done);
  // A group that has members here keeps its own offsets, and that is no error.
  void CommitOffsets(OffsetsRequest request, Callback<Status> done);

 private:
  void CommitHere(const OffsetsRequest& request, Callback<Result<cluster::Empty>> done) const;

  controller::Context& context_;
  const Coordinators coordinators_;
  const std::function<link::Reports()> own_reports_;
};

}  // namespace chronik::linking
