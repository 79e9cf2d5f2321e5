// SPDX-License-Identifier: Apache-2.0
// A broker as the endpoint's tests need it: it answers what it was told to, or is stuck.
#pragma once

#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "kernel/broker/admin.h"
#include "kernel/metadata/apply.h"

namespace chronik::admin {

class TestBrokerAdmin final : public broker::Admin {
 public:
  void DescribeCluster(Callback<model::ClusterReport> done) override {
    if (!stuck) return done(cluster);
    held.push_back(std::move(done));
  }
  void DescribeConfirmedCluster(Callback<model::ClusterReport> done) override { DescribeCluster(std::move(done)); }
  void DescribePartitions(const std::string& topic,
                          Callback<Result<std::vector<model::PartitionReport>>> done) override {
    asked = "partitions of '" + topic + "'";
    done(partitions);
  }
  void DescribeGroups(bool, Callback<model::GroupsReport> done) override { done(groups); }
  void TransferLeadership(const std::string& topic, PartitionId partition, NodeId to, std::chrono::milliseconds timeout,
                          Callback<Result<model::LeaderInfo>> done) override {
    asked = topic + "-" + std::to_string(partition.value) + " to " + std::to_string(to.value) + " in " +
            std::to_string(timeout.count());
    done(transferred);
  }
  void RecoverPartition(const std::string& topic, PartitionId partition, bool accept_loss,
                        Callback<Result<model::LeaderInfo>> done) override {
    asked = "recover " + topic + "-" + std::to_string(partition.value) + (accept_loss ? ", accept loss" : "");
    done(transferred);
  }
  void RecoverMetadata(bool accept_loss, Callback<Result<model::LeaderInfo>> done) override {
    asked = std::string("recover the metadata") + (accept_loss ? ", accept loss" : "");
    done(transferred);
  }
  void SetBrokerLeaving(NodeId node, bool leaving, std::chrono::milliseconds, Callback<Status> done) override {
    asked = std::to_string(node.value) + (leaving ? " leaves" : " stays");
    done(left);
  }
  void DescribeStores(Callback<model::StoreReports> done) override { done({}); }
  void SetStoreDraining(const std::string&, bool, Callback<Status> done) override { done(left); }
  void ReplaceStore(const std::string&, bool, Callback<Status> done) override { done(left); }
  void PurgeStore(const std::string&, bool, Callback<Status> done) override { done(left); }
  undelete::Admin& deleted_topics() override { throw std::logic_error("they are tested with real brokers"); }
  void FinalizeUpgrade(std::chrono::milliseconds, Callback<Status> done) override {
    asked = "finalize";
    done(left);
  }
  void DescribeBalance(Callback<Result<model::BalanceReport>> done) override { done(model::BalanceReport{}); }
  void ExplainPlacement(const std::string& topic, PartitionId partition,
                        Callback<Result<model::PlacementReport>> done) override {
    asked = "explain " + topic + "-" + std::to_string(partition.value);
    done(model::PlacementReport{});
  }
  void TakeOverArchive(Callback<Status> done) override {
    asked = "take over";
    done(left);
  }
  void SetBalancerPaused(bool paused, std::chrono::milliseconds, Callback<Status> done) override {
    asked = paused ? "pause" : "resume";
    done(left);
  }
  void SetMaintenance(NodeId node, bool maintenance, std::chrono::milliseconds, Callback<Status> done) override {
    asked = std::to_string(node.value) + (maintenance ? " enters maintenance" : " ends maintenance");
    done(left);
  }
  void Unpin(const std::string& topic, std::chrono::milliseconds, Callback<Status> done) override {
    asked = "unpin '" + topic + "'";
    done(left);
  }
  void AddReplicas(const std::string& topic, size_t replicas, const std::string&, std::chrono::milliseconds,
                   Callback<Status> done) override {
    asked = topic + " gets " + std::to_string(replicas);
    done(left);
  }
  void SwitchDatacenter(const std::string& primary, std::chrono::milliseconds, Callback<Status> done) override {
    asked = "switch to " + primary;
    done(left);
  }
  void FailOver(bool accept_loss, std::chrono::milliseconds, Callback<Result<model::FailoverReport>> done) override {
    asked = accept_loss ? "fail over" : "preview a failover";
    done(model::FailoverReport{"west", {NodeId(1), NodeId(2)}, 0});
  }
  void ReadMetadata(Callback<Result<metadata::ImagePtr>> done) override { done(image); }
  void ChangeClients(metadata::ClientCommand command, Callback<Status> done) override {
    const auto applied = metadata::Apply(*image, metadata::ChangeClients{{std::move(command)}});
    if (applied.ok()) image = applied->image;
    done(StatusOf(applied));
  }

  metadata::ImagePtr image = metadata::MetadataImage::Empty();
  Status left;
  model::ClusterReport cluster;
  model::GroupsReport groups;
  Result<std::vector<model::PartitionReport>> partitions = std::vector<model::PartitionReport>();
  Result<model::LeaderInfo> transferred = model::LeaderInfo{NodeId(2), 5};
  std::string asked;
  bool stuck = false;  // questions about the cluster are kept in `held`
  std::vector<Callback<model::ClusterReport>> held;
};

}  // namespace chronik::admin
