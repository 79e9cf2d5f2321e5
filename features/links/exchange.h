// SPDX-License-Identifier: Apache-2.0
// Carries a link's requests between nodes: for their reports, and to commit copied offsets. Shard 0 only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "features/links/messages.h"
#include "kernel/cluster/rpc.h"
#include "kernel/controller/context.h"
#include "kernel/groups/request.h"

namespace chronik::linking {

// The parts of broker::GroupRouter that links need.
struct Coordinators {
  std::function<void(Callback<Status>)> prepare;
  std::function<std::optional<model::PartitionRef>(const std::string& group)> locate;
  std::function<void(const std::string& group, groups::Request, Callback<groups::Response>)> ask;
};

inline bool StoresOwners(const controller::Context& context) {
  return context.state().image->cluster_version() >= metadata::kLinkOwnersVersion;
}

class Exchange {
 public:
  Exchange(controller::Context& context, Coordinators coordinators, std::function<link::Reports()> own_reports);

  // Nodes that do not respond are left out.
  void GatherReports(Callback<link::Reports> done);
  void CopyOffsets(CopyRequest request, Callback<Result<CopyResponse>> done);

 private:
  Status CheckCopied(const std::string& topic, std::optional<TopicId> id) const;
  void CopyHere(const CopyRequest& request, Callback<Result<CopyResponse>> done) const;
  // Before cluster version 4, an offset is committed as an operator would.
  void CommitAt(NodeId coordinator, const CopyRequest& request, Callback<Result<CopyResponse>> done);
  void CommitHere(const OffsetsRequest& request, Callback<Result<cluster::Empty>> done);
  void CommitUnmarked(const OffsetsRequest& request, Callback<Result<cluster::Empty>> done);

  controller::Context& context_;
  const Coordinators coordinators_;
  const std::function<link::Reports()> own_reports_;
  std::map<std::string, link::Catalog::Offsets> unmarked_;  // what CommitUnmarked has written, by group
};

}  // namespace chronik::linking
