// SPDX-License-Identifier: Apache-2.0
// Fills each shard's LeaderTable, and tells all other nodes what this one leads.
//
// Changes go out as numbered deltas, and the number is repeated every second. A node that finds a gap, because the
// transport may drop any frame, asks for the sender's full set of claims.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "kernel/base/timer.h"
#include "kernel/cluster/rpc_messages.h"
#include "kernel/controller/membership/cluster_guard.h"
#include "kernel/controller/membership/cluster_log.h"
#include "kernel/controller/topics/leader_waiters.h"
#include "kernel/partition/partition_events.h"
#include "kernel/partition/raft_metrics.h"

namespace chronik::controller {

class LeaderTracker final : public partition::PartitionEvents {
 public:
  LeaderTracker(Context& context, const ClusterGuard& guard, ClusterLog& log, partition::RaftMetrics& metrics);

  void Start();
  void Stop() { heartbeat_timer_.Cancel(); }

  // On the partition's shard.
  void OnOpenFailed(GroupId group, const Error& error) override;
  void OnClosing(GroupId group) override { OnLeadershipLost(group); }
  void OnFailed(GroupId group) override;
  void OnLeading(GroupId group, const model::LeaderClaim& claim) override;
  void OnLeadershipLost(GroupId group) override;

  void OnPeer(NodeId peer, bool up);
  void OnTopicDeleted(const metadata::Topic& topic);

  // `done` runs once the partitions accept produce requests.
  void AwaitReady(std::set<GroupId> groups, Duration timeout, Callback<Status> done);
  // For the start of a standalone node, which serves the other partitions if some are read-only or corrupt.
  void AwaitStartup(std::set<GroupId> groups, Callback<Status> done);
  // Before Start. `listener` runs after ClusterState::losses has changed.
  void OnLosses(Task listener) { on_losses_ = std::move(listener); }
  LeaderWaiters& waiters() { return waiters_; }

 private:
  using Claims = cluster::ClaimsNotice::Claims;
  using Kind = cluster::ClaimsNotice::Kind;

  void SetOwn(GroupId group, std::optional<model::LeaderClaim> claim);
  void FlushOwn();
  void Heartbeat();
  void SendAll(NodeId to);
  void Send(NodeId to, Kind kind, const Claims& claims);
  bool ReadsLosses(NodeId peer) const;
  void OnClaims(NodeId from, cluster::ClaimsNotice notice);
  void Apply(NodeId from, Claims claims, bool replace);
  const membership::LeaderTable& table() const { return context_.state().leaders; }

  Context& context_;
  const ClusterGuard& guard_;
  ClusterLog& log_;
  partition::RaftMetrics& metrics_;
  LeaderWaiters waiters_;
  Claims unsent_;                        // own changes; one task sends all that have gathered
  uint64_t sequence_ = 0;                // of the last own delta
  std::map<NodeId, uint64_t> received_;  // the last sequence of each peer whose claims are complete here
  Task on_losses_;
  Timer heartbeat_timer_;
  bool starting_ = false;
};

}  // namespace chronik::controller
