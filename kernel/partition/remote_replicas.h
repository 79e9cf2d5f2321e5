// SPDX-License-Identifier: Apache-2.0
// What the leader of a partition in a stretched cluster tracks besides its voters: which learners are in sync, whether
// those of a move have caught up, and how far each datacenter is behind. Bookkeeping only, like InSyncReplicas.
#pragma once

#include <vector>

#include "kernel/model/datacenters.h"
#include "kernel/model/local_replica.h"
#include "kernel/partition/append_times.h"
#include "kernel/raft/raft.h"
#include "kernel/replica/in_sync.h"

namespace chronik::partition {

class RemoteReplicas {
 public:
  // A learner's lag is bounded in time only: across a WAN, any number of entries may be on the way.
  explicit RemoteReplicas(Duration lag_max) : in_sync_({lag_max, UINT64_MAX}) {}

  void SetRoles(model::DatacenterRoles roles);
  const model::DatacenterRoles& roles() const { return roles_; }

  // The replica begins to lead. `has_records`: otherwise no datacenter lacks any so far.
  void Begin(Instant now, const raft::RaftGroup& raft, bool has_records);
  // Returns whether in_sync() has changed.
  bool Look(Instant now, const raft::RaftGroup& raft, const std::vector<raft::PeerStatus>& running);
  const std::vector<ReplicaId>& in_sync() const { return in_sync_.followers(); }
  size_t presumed_in_sync() const { return in_sync().size() + in_sync_.awaited(); }

  // The learners that a move adds have been in sync.
  bool joined() const { return joined_ || roles_.joining.empty(); }
  // The learners that the group should have now. Until joined(), they include the members that the move removes, so
  // that a datacenter keeps its copy until it has the new one.
  std::vector<ReplicaId> Learners(const raft::Configuration& now) const;

  // Of the best replica on the nodes of one datacenter, which is not the leader's.
  model::CopyLag LagOf(const std::vector<NodeId>& nodes, Instant now, const raft::RaftGroup& raft) const;

 private:
  model::DatacenterRoles roles_;
  replica::InSyncReplicas in_sync_;
  AppendTimes times_;
  bool joined_ = false;
};

}  // namespace chronik::partition
