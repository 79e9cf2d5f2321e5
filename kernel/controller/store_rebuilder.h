// SPDX-License-Identifier: Apache-2.0
// Gives up the replicas of an offline store, so that they join their groups as new members and are copied again.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "kernel/controller/context.h"
#include "kernel/controller/metadata_client.h"

namespace chronik::controller {

class StoreRebuilder {
 public:
  StoreRebuilder(Context& context, MetadataClient& metadata) : context_(context), metadata_(metadata) {}

  // Acts on the stores that have been offline for balancer.dead_node_timeout, where that loses nothing.
  void Tick();
  // See broker::Admin::ReplaceStore.
  void Replace(size_t store, bool accept_loss, Callback<Status> done);

 private:
  struct Lost {
    metadata::TopicPtr topic;
    PartitionId partition;
    ReplicaId member;
    bool has_majority = false;  // its group goes on without it
  };

  std::vector<Lost> ReplicasOf(size_t store) const;
  Status CheckReplace(size_t store, const std::vector<Lost>& replicas, bool accept_loss) const;
  void Renew(size_t store, const std::vector<Lost>& replicas, Callback<Status> done);

  Context& context_;
  MetadataClient& metadata_;
  bool renewing_ = false;
};

}  // namespace chronik::controller
