// SPDX-License-Identifier: Apache-2.0
// Asks other nodes for the sizes of replicas, and answers them.
#pragma once

#include <vector>

#include "kernel/controller/context.h"
#include "kernel/model/node_usage.h"

namespace chronik::controller {

class SizeExchange {
 public:
  explicit SizeExchange(Context& context);

  // Both leave out a group if no replica of it is open or answers.
  void AskPeers(const std::vector<GroupId>& groups, Callback<model::ReplicaSizes> done);
  void AskShards(const std::vector<GroupId>& groups, Callback<model::ReplicaSizes> done);
  // The nodes that AskPeers asks: the leader, or else all other holders that are connected.
  std::vector<NodeId> SourcesOf(GroupId group) const;

 private:
  Context& context_;
};

}  // namespace chronik::controller
