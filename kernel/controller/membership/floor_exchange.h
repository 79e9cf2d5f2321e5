// SPDX-License-Identifier: Apache-2.0
// After a start, holds replicas back until the other replicas of their groups have reported their logs: those that may
// have lost entries in a crash, and with cluster.restart_check = "strict" or after a copy (copy_check.h) all. Every
// node answers such requests, whatever its own setting. Drives raft/floor.h.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/base/timer.h"
#include "kernel/cluster/rpc_messages.h"
#include "kernel/controller/membership/cluster_guard.h"
#include "kernel/controller/membership/metadata_client.h"

namespace chronik::controller {

class FloorExchange {
 public:
  FloorExchange(Context& context, const NodeIdentity& identity, MetadataClient& metadata, const ClusterGuard& guard);

  // Before the metadata's log is opened.
  void Start();
  // Before the replicas of the first image are opened. Later ones are younger than this process.
  void HoldPartitions(const metadata::MetadataImage& image);
  // The group's replica may have lost entries in a crash.
  void Request(GroupId group, const raft::Doubt& doubt);
  bool IsInDoubt(GroupId group) const { return doubts_.contains(group) || (copied_ && held_.contains(group)); }
  // An operator gives up what only absent nodes have. The replicas on these nodes then wait only for each other.
  void EndWait(GroupId group, const std::vector<NodeId>& present);
  void OnPeerUp(NodeId peer);
  void Stop() { timer_.Cancel(); }

  // Names the partitions that wait for a node that is down, and for an hour those that may have lost records.
  std::vector<model::Finding> findings() const;

 private:
  using Reports = std::map<GroupId, raft::LogReport>;

  void Tick();
  std::optional<std::vector<NodeId>> OthersOf(GroupId group, const raft::LogReports& reports) const;
  std::optional<raft::Floor> FloorOf(GroupId group, const raft::LogReports& reports) const;
  void NotePossibleLoss(GroupId group, const raft::LogReports& reports, raft::Floor& floor);
  std::string PartitionName(GroupId group) const;
  void AskOnly(GroupId group, const std::vector<NodeId>& present);
  void Release(GroupId group, const raft::Floor& floor);
  void Ask(NodeId peer, std::vector<GroupId> groups);
  void LogWaiting(const std::set<NodeId>& awaited);
  void Report(NodeId asker, const std::vector<GroupId>& groups, Callback<Reports> done);

  Context& context_;
  const NodeIdentity& identity_;
  MetadataClient& metadata_;
  const ClusterGuard& guard_;
  bool strict_ = false;
  bool copied_ = false;  // a reason for `strict_`
  uint64_t run_ = 0;
  std::map<GroupId, raft::LogReports> held_;
  std::map<GroupId, raft::LogReports> released_;       // if `strict_`
  std::map<GroupId, raft::Doubt> doubts_;              // of held groups
  std::map<GroupId, std::vector<NodeId>> only_asked_;  // see EndWait
  std::vector<NodeId> absent_;                         // awaited, and not connected
  std::set<GroupId> lossy_;                            // may have lost committed records
  Instant lossy_until_;
  std::map<NodeId, uint64_t> incarnations_;  // of the directories that the reports describe
  std::set<NodeId> asked_;                   // a response is outstanding
  uint32_t ticks_ = 0;
  Timer timer_;
};

}  // namespace chronik::controller
