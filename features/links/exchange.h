// SPDX-License-Identifier: Apache-2.0
// Carries a link's requests between nodes: for their reports and positions, and to commit copied offsets. Shard 0 only.
#pragma once

#include <functional>
#include <string>

#include "features/links/messages.h"
#include "kernel/broker/group_router.h"
#include "kernel/cluster/rpc.h"
#include "kernel/controller/context.h"
#include "kernel/groups/request.h"

namespace chronik::link {

class Exchange {
 public:
  Exchange(controller::Context& context, broker::GroupRouter& router, std::function<Reports()> own_reports);

  // Nodes that do not respond are left out.
  void GatherReports(Callback<Reports> done);
  void CopyOffsets(CopyRequest request, Callback<Result<CopyResponse>> done);
  // The offsets in which a linked partition has only committed copies. The end is 0 if they are not known.
  void FindCopiedEnd(GroupId group, Callback<CopiedEndResponse> done);

 private:
  void CopiedEndHere(GroupId group, Callback<CopiedEndResponse> done) const;
  Status CheckCopied(const std::string& topic, const TopicId& id) const;
  void CopyHere(const CopyRequest& request, Callback<Result<CopyResponse>> done) const;

  controller::Context& context_;
  broker::GroupRouter& router_;
  const std::function<Reports()> own_reports_;
};

}  // namespace chronik::link
