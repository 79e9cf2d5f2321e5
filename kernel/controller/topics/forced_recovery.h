// SPDX-License-Identifier: Apache-2.0
// Lets an operator continue a group that has lost its majority for good, with the local replica as its only voter
// (kernel/raft/recover.cc). The new leader then adds the other replicas as it would after any lost disk.
#pragma once

#include <string>
#include <vector>

#include "kernel/cluster/rpc_messages.h"
#include "kernel/controller/membership/floor_exchange.h"
#include "kernel/controller/membership/metadata_client.h"
#include "kernel/controller/membership/peer_directory.h"
#include "kernel/controller/topics/leader_waiters.h"
#include "kernel/planner/recovery.h"

namespace chronik::controller {

class ForcedRecovery {
 public:
  using LeaderCallback = Callback<Result<model::LeaderInfo>>;

  ForcedRecovery(Context& context, const NodeIdentity& identity, MetadataClient& metadata, const PeerDirectory& peers,
                 LeaderWaiters& waiters, FloorExchange& floors);

  // This node's replica goes on as the only voter, and the records that it lacks are lost. Calls back once it leads.
  // kElectionNotNeeded: there is a leader, or a majority that can elect one. kInvalidArgument: `accept_loss` is not
  // set, and the message says what would be lost. kPolicyViolation: a connected node has more of it.
  void RecoverPartition(const std::string& topic, PartitionId index, bool accept_loss, LeaderCallback done);
  // As RecoverPartition, for the metadata group.
  void RecoverMetadata(bool accept_loss, LeaderCallback done);

  // As RecoverPartition, but the replica goes on from the partition's archive if that has more records.
  void RecoverLongestCopy(const std::string& topic, PartitionId index, bool accept_loss, LeaderCallback done);

  // A survivor's part in a datacenter failover. RecoverGroups leaves out those whose survivors have a majority.
  void ReportLogEnds(const cluster::FailoverRequest& request, Callback<Result<cluster::LogEndsResponse>> done);
  void RecoverGroups(const cluster::FailoverRequest& request);

  // The node is connected, and still has its data directory.
  bool IsPresent(NodeId node) const;

 private:
  void Recover(const std::string& topic, PartitionId index, bool accept_loss, bool compares_archive,
               LeaderCallback done);
  void FindBestOther(GroupId group, const std::vector<ReplicaId>& present, Callback<Result<planner::OtherCopy>> done);
  void RecoverOnShard(GroupId group, const planner::RecoveryRequest& request, bool compares_archive, std::string advice,
                      LeaderCallback done);
  bool LacksMinority(const std::vector<NodeId>& voters) const;
  bool AwaitsAbsentVoters(const std::string& topic, const metadata::Partition& assignment) const;
  void EndWait(GroupId group, const std::vector<NodeId>& members, bool accept_loss, LeaderCallback done);
  void AwaitMetadataLeader(LeaderCallback done);
  Status CheckMetadata(bool accept_loss) const;
  Result<cluster::LogEnd> MetadataEnd() const;
  Status CheckNotAhead(NodeId node, const Result<cluster::LogEnd>& theirs) const;
  void AwaitLeadership(GroupId group, int32_t epoch, LeaderCallback done);

  Context& context_;
  const NodeIdentity& identity_;
  MetadataClient& metadata_;
  const PeerDirectory& peers_;
  LeaderWaiters& waiters_;
  FloorExchange& floors_;
};

}  // namespace chronik::controller
