// SPDX-License-Identifier: Apache-2.0
// What an operator can ask of this broker: who is in the cluster, how its partitions are, and to move a leadership.
// The admin endpoint (kernel/admin) turns it into HTTP.
//
// Threads: every call may come from any thread; its callback runs once, later, on shard 0's thread - or never, if that
// thread is stuck or ends: who asks sets a deadline. One shard that does not answer holds nothing up but its own
// partitions' details.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"
#include "kernel/metadata/image.h"
#include "kernel/model/balance.h"
#include "kernel/model/reports.h"
#include "kernel/model/stores.h"
#include "kernel/undelete/admin.h"

namespace chronik::broker {

class Admin {
 public:
  virtual ~Admin() = default;

  virtual void DescribeCluster(Callback<model::ClusterReport> done) = 0;
  // The same, after trying to catch up with the metadata, so that the reports that follow know of every replaced disk.
  virtual void DescribeConfirmedCluster(Callback<model::ClusterReport> done) = 0;
  // Of one topic, or of all if it is empty; in the order of names and numbers. kUnknownTopic.
  virtual void DescribePartitions(const std::string& topic,
                                  Callback<Result<std::vector<model::PartitionReport>>> done) = 0;
  // The consumer groups that this broker coordinates, or those of all brokers. It waits for every local shard.
  virtual void DescribeGroups(bool of_all_brokers, Callback<model::GroupsReport> done) = 0;
  // Any broker may be asked; the one that leads the partition does it. Answers who leads once it is `to`. kTimedOut: it
  // may still become so.
  virtual void TransferLeadership(const std::string& topic, PartitionId partition, NodeId to,
                                  std::chrono::milliseconds timeout, Callback<Result<model::LeaderInfo>> done) = 0;
  // The way out if a partition has lost a majority of its replicas for good: the one on this broker goes on as the only
  // voter, and what it lacks is lost; then the others come back one after the other, with what it has. Answers once it
  // leads. kElectionNotNeeded: there is a leader, or a majority that can elect one; kInvalidArgument: without
  // `accept_loss`, and the text says what it would mean.
  virtual void RecoverPartition(const std::string& topic, PartitionId partition, bool accept_loss,
                                Callback<Result<model::LeaderInfo>> done) = 0;
  // The same of the metadata group.
  virtual void RecoverMetadata(bool accept_loss, Callback<Result<model::LeaderInfo>> done) = 0;
  // The broker gets no new partitions and loses those that it has, a few at a time; then it is gone for good. Answered
  // once that is decided; DescribeCluster and DescribePartitions tell how far it is. `leaving` false calls it off.
  // kNotFound, kInvalidReplicationFactor if others cannot take its partitions, kTimedOut: the outcome is unknown.
  virtual void SetBrokerLeaving(NodeId node, bool leaving, std::chrono::milliseconds timeout,
                                Callback<Status> done) = 0;

  // Raises the cluster version to this release's newest. kNotEnoughReplicas names the brokers that block it.
  virtual void FinalizeUpgrade(std::chrono::milliseconds timeout, Callback<Status> done) = 0;

  // The moves in progress and those that would begin now, even while the balancer is paused.
  virtual void DescribeBalance(Callback<Result<model::BalanceReport>> done) = 0;
  virtual void ExplainPlacement(const std::string& topic, PartitionId partition,
                                Callback<Result<model::PlacementReport>> done) = 0;
  // See controller::LeaseKeeper. kUnsupportedVersion below cluster version 3.
  virtual void TakeOverArchive(Callback<Status> done) = 0;
  // The next three answer kUnsupportedVersion below cluster version 2.
  virtual void SetBalancerPaused(bool paused, std::chrono::milliseconds timeout, Callback<Status> done) = 0;
  virtual void SetMaintenance(NodeId node, bool maintenance, std::chrono::milliseconds timeout,
                              Callback<Status> done) = 0;
  // Leaves the partitions that operators have moved to the balancer: those of one topic, or of all if it is empty.
  virtual void Unpin(const std::string& topic, std::chrono::milliseconds timeout, Callback<Status> done) = 0;
  // Begins to raise the replication factor; 0 is the cluster's default. See planner::PlanMoreReplicas for the errors.
  virtual void AddReplicas(const std::string& topic, size_t replicas, const std::string& principal,
                           std::chrono::milliseconds timeout, Callback<Status> done) = 0;

  // Begins to move the primary of a stretched cluster, without loss. See planner::CheckSwitch for the errors.
  virtual void SwitchDatacenter(const std::string& primary, std::chrono::milliseconds timeout,
                                Callback<Status> done) = 0;
  // Continues without the brokers that this one is not connected to, and loses what only they hold. kElectionNotNeeded:
  // no group lacks a majority; kInvalidArgument: without `accept_loss`, and the text says what it would mean;
  // kTimedOut: a repetition continues it.
  virtual void FailOver(bool accept_loss, std::chrono::milliseconds timeout,
                        Callback<Result<model::FailoverReport>> done) = 0;

  // The log stores of this broker; the first is the default one.
  virtual void DescribeStores(Callback<model::StoreReports> done) = 0;
  // Begins to move a store's replicas to the others of its class, or ends that.
  virtual void SetStoreDraining(const std::string& name, bool draining, Callback<Status> done) = 0;
  // Gives up the replicas of an offline store, which are then copied from their leaders, and takes its present disk
  // into use. kPolicyViolation without `accept_loss` if that may lose records.
  virtual void ReplaceStore(const std::string& name, bool accept_loss, Callback<Status> done) = 0;
  // Deletes the logs that a replacement has set aside. kPolicyViolation without `accept_loss` if there are any.
  virtual void PurgeStore(const std::string& name, bool accept_loss, Callback<Status> done) = 0;
  virtual undelete::Admin& deleted_topics() = 0;

  // The metadata with everything that was committed before the call.
  virtual void ReadMetadata(Callback<Result<metadata::ImagePtr>> done) = 0;
  // Changes users or ACLs. kUnsupportedVersion below cluster version 2.
  virtual void ChangeClients(metadata::ClientCommand command, Callback<Status> done) = 0;
};

}  // namespace chronik::broker
