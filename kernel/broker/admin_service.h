// SPDX-License-Identifier: Apache-2.0
// Implements Admin: takes each call from any thread to the controller's service on shard 0.
#pragma once

#include <string>

#include "kernel/broker/admin.h"
#include "kernel/broker/group_reporter.h"
#include "kernel/controller/controller.h"

namespace chronik::broker {

class AdminService final : public Admin {
 public:
  using LeaderCallback = Callback<Result<model::LeaderInfo>>;

  // `groups` is the router of shard 0.
  AdminService(controller::Controller& controller, GroupRouter& groups, undelete::Admin& deleted_topics)
      : controller_(controller),
        executor_(controller.context().executor),
        groups_(controller.context(), groups),
        deleted_topics_(deleted_topics) {}

  void DescribeCluster(Callback<model::ClusterReport> done) override;
  void DescribeConfirmedCluster(Callback<model::ClusterReport> done) override;
  void DescribePartitions(const std::string& topic,
                          Callback<Result<std::vector<model::PartitionReport>>> done) override;
  void DescribeGroups(bool of_all_brokers, Callback<model::GroupsReport> done) override;
  void TransferLeadership(const std::string& topic, PartitionId partition, NodeId to, std::chrono::milliseconds timeout,
                          LeaderCallback done) override;
  void RecoverPartition(const std::string& topic, PartitionId partition, bool accept_loss,
                        LeaderCallback done) override;
  void RecoverMetadata(bool accept_loss, LeaderCallback done) override;
  void SetBrokerLeaving(NodeId node, bool leaving, std::chrono::milliseconds timeout, Callback<Status> done) override;
  void FinalizeUpgrade(std::chrono::milliseconds timeout, Callback<Status> done) override;
  void DescribeBalance(Callback<Result<model::BalanceReport>> done) override;
  void ExplainPlacement(const std::string& topic, PartitionId partition,
                        Callback<Result<model::PlacementReport>> done) override;
  void TakeOverArchive(Callback<Status> done) override;
  void SetBalancerPaused(bool paused, std::chrono::milliseconds timeout, Callback<Status> done) override;
  void SetMaintenance(NodeId node, bool maintenance, std::chrono::milliseconds timeout, Callback<Status> done) override;
  void Unpin(const std::string& topic, std::chrono::milliseconds timeout, Callback<Status> done) override;
  void AddReplicas(const std::string& topic, size_t replicas, const std::string& principal,
                   std::chrono::milliseconds timeout, Callback<Status> done) override;
  void SwitchDatacenter(const std::string& primary, std::chrono::milliseconds timeout, Callback<Status> done) override;
  void FailOver(bool accept_loss, std::chrono::milliseconds timeout,
                Callback<Result<model::FailoverReport>> done) override;
  void DescribeStores(Callback<model::StoreReports> done) override;
  void SetStoreDraining(const std::string& name, bool draining, Callback<Status> done) override;
  void ReplaceStore(const std::string& name, bool accept_loss, Callback<Status> done) override;
  void PurgeStore(const std::string& name, bool accept_loss, Callback<Status> done) override;
  undelete::Admin& deleted_topics() override { return deleted_topics_; }
  void ReadMetadata(Callback<Result<metadata::ImagePtr>> done) override;
  void ChangeClients(metadata::ClientCommand command, Callback<Status> done) override;

 private:
  controller::Controller& controller_;
  Executor& executor_;
  GroupReporter groups_;
  undelete::Admin& deleted_topics_;
};

}  // namespace chronik::broker
