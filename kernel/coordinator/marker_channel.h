// SPDX-License-Identifier: Apache-2.0
// Takes the markers of a decided transaction to the leaders of its partitions, with one request per node.
#pragma once

#include <set>
#include <vector>

#include "kernel/cluster/rpc_messages.h"
#include "kernel/coordinator/group_host.h"
#include "kernel/coordinator/router.h"
#include "kernel/partition/transactions.h"
#include "kernel/txn/coordinator.h"

namespace chronik::coordinator {

class MarkerChannel final : public partition::TransactionMarkers {
 public:
  struct Outcome {
    std::set<txn::PartitionName> written;  // or no longer needed
    std::set<txn::PartitionName> unknown;  // not in this shard's metadata image
  };

  // `local_writer` replaces WriteMarkersHere in tests; otherwise it is null.
  MarkerChannel(controller::Controller& controller, Router<GroupHost>& groups, TransactionMarkers* local_writer);

  // One attempt. Runs on the shard `here` and calls back there, never inside the call.
  void Write(ShardId here, const txn::Markers& markers, int32_t coordinator_epoch, Callback<Outcome> done);
  void WriteMarkersHere(ShardId here, std::vector<model::TransactionMarker> markers,
                        Callback<model::Errors> done) override;

 private:
  // `done` gets no outcomes if they are unknown.
  void WriteAt(NodeId leader, ShardId here, cluster::WriteMarkersRequest request, Callback<model::Errors> done);

  controller::Controller& controller_;
  Router<GroupHost>& groups_;
  TransactionMarkers& local_writer_;
};

}  // namespace chronik::coordinator
