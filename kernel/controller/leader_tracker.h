// SPDX-License-Identifier: Apache-2.0
// Fills each shard's LeaderTable from the local replicas and from other nodes, and announces what this node leads.
#pragma once

#include <map>
#include <set>

#include "kernel/cluster/rpc_messages.h"
#include "kernel/controller/context.h"
#include "kernel/controller/leader_waiters.h"
#include "kernel/partition/partition_events.h"
#include "kernel/partition/raft_metrics.h"

namespace chronik::controller {

class LeaderTracker final : public partition::PartitionEvents {
 public:
  LeaderTracker(Context& context, partition::RaftMetrics& metrics);

  // On the partition's shard.
  void OnOpenFailed(GroupId group, const Error& error) override;
  void OnClosing(GroupId group) override;
  void OnLeader(GroupId group, model::LeaderInfo leader) override;
  void OnReady(GroupId group) override;
  void OnInSync(GroupId group, int32_t epoch, const std::vector<NodeId>& nodes) override;

  void OnPeer(NodeId peer, bool up);
  void OnTopicDeleted(const metadata::Topic& topic);

  // `done` runs once the partitions accept produce requests.
  void AwaitReady(std::set<GroupId> groups, Duration timeout, Callback<Status> done);
  // For the start of a standalone node, which serves the other partitions if some are read-only or corrupt.
  void AwaitStartup(std::set<GroupId> groups, Callback<Status> done);
  LeaderWaiters& waiters() { return waiters_; }

 private:
  bool IsDeleted(GroupId group) const { return context_.state().image->IsDeleted(group); }
  void SetLeader(GroupId group, model::LeaderInfo leader, bool first_hand);
  void SetReady(GroupId group);
  void SetLed(GroupId group, std::optional<int32_t> epoch);
  void Announce(NodeId to, const std::map<GroupId, int32_t>& led);
  void AnnounceInSync(NodeId to, GroupId group, int32_t epoch);

  Context& context_;
  partition::RaftMetrics& metrics_;
  LeaderWaiters waiters_;
  std::map<GroupId, int32_t> led_;          // by this node, with their epochs
  std::map<GroupId, int32_t> unannounced_;  // of those
  std::set<GroupId> ready_;
  bool starting_ = false;
};

}  // namespace chronik::controller
