// SPDX-License-Identifier: Apache-2.0
#include "kernel/broker/admin_service.h"

#include <utility>

namespace chronik::broker {

void AdminService::DescribeCluster(Callback<model::ClusterReport> done) {
  executor_.Post([this, done = std::move(done)]() mutable { controller_.reporter().DescribeCluster(std::move(done)); });
}

void AdminService::DescribeConfirmedCluster(Callback<model::ClusterReport> done) {
  executor_.Post(
      [this, done = std::move(done)]() mutable { controller_.reporter().DescribeConfirmedCluster(std::move(done)); });
}

void AdminService::DescribePartitions(const std::string& topic,
                                      Callback<Result<std::vector<model::PartitionReport>>> done) {
  executor_.Post([this, topic, done = std::move(done)]() mutable {
    controller_.reporter().DescribePartitions(topic, std::move(done));
  });
}

void AdminService::DescribeGroups(bool of_all_brokers, Callback<model::GroupsReport> done) {
  executor_.Post([this, of_all_brokers, done = std::move(done)]() mutable {
    of_all_brokers ? groups_.DescribeAll(std::move(done)) : groups_.DescribeOwn(std::move(done));
  });
}

void AdminService::TransferLeadership(const std::string& topic, PartitionId partition, NodeId to,
                                      std::chrono::milliseconds timeout, LeaderCallback done) {
  executor_.Post([=, this, done = std::move(done)]() mutable {
    controller_.transfers().Transfer(topic, partition, to, timeout, std::move(done));
  });
}

void AdminService::RecoverPartition(const std::string& topic, PartitionId partition, bool accept_loss,
                                    LeaderCallback done) {
  executor_.Post([=, this, done = std::move(done)]() mutable {
    controller_.recovery().RecoverPartition(topic, partition, accept_loss, std::move(done));
  });
}

void AdminService::RecoverMetadata(bool accept_loss, LeaderCallback done) {
  executor_.Post([=, this, done = std::move(done)]() mutable {
    controller_.recovery().RecoverMetadata(accept_loss, std::move(done));
  });
}

void AdminService::SetBrokerLeaving(NodeId node, bool leaving, std::chrono::milliseconds timeout,
                                    Callback<Status> done) {
  executor_.Post([=, this, done = std::move(done)]() mutable {
    controller_.decommissioner().SetLeaving(node, leaving, timeout, std::move(done));
  });
}

void AdminService::FinalizeUpgrade(std::chrono::milliseconds timeout, Callback<Status> done) {
  executor_.Post([=, this, done = std::move(done)]() mutable {
    controller_.upgrades().Finalize(metadata::kNewestClusterVersion, false, timeout, std::move(done));
  });
}

void AdminService::DescribeBalance(Callback<Result<model::BalanceReport>> done) {
  executor_.Post([=, this, done = std::move(done)]() mutable { controller_.balancer().Describe(std::move(done)); });
}

void AdminService::ExplainPlacement(const std::string& topic, PartitionId partition,
                                    Callback<Result<model::PlacementReport>> done) {
  executor_.Post([=, this, done = std::move(done)]() mutable {
    controller_.balancer().Explain(topic, partition, std::move(done));
  });
}

void AdminService::TakeOverArchive(Callback<Status> done) {
  executor_.Post([this, done = std::move(done)]() mutable { controller_.TakeOverArchive(std::move(done)); });
}

void AdminService::SetBalancerPaused(bool paused, std::chrono::milliseconds timeout, Callback<Status> done) {
  executor_.Post([=, this, done = std::move(done)]() mutable {
    controller_.balancer().SetPaused(paused, timeout, std::move(done));
  });
}

void AdminService::SetMaintenance(NodeId node, bool maintenance, std::chrono::milliseconds timeout,
                                  Callback<Status> done) {
  executor_.Post([=, this, done = std::move(done)]() mutable {
    controller_.balancer().SetMaintenance(node, maintenance, timeout, std::move(done));
  });
}

void AdminService::Unpin(const std::string& topic, std::chrono::milliseconds timeout, Callback<Status> done) {
  executor_.Post(
      [=, this, done = std::move(done)]() mutable { controller_.balancer().Unpin(topic, timeout, std::move(done)); });
}

void AdminService::AddReplicas(const std::string& topic, size_t replicas, const std::string& principal,
                               std::chrono::milliseconds timeout, Callback<Status> done) {
  executor_.Post([=, this, done = std::move(done)]() mutable {
    controller_.balancer().AddReplicas(topic, replicas, principal, timeout, std::move(done));
  });
}

void AdminService::SwitchDatacenter(const std::string& primary, std::chrono::milliseconds timeout,
                                    Callback<Status> done) {
  executor_.Post([=, this, done = std::move(done)]() mutable {
    controller_.datacenters().Switch(primary, timeout, std::move(done));
  });
}

void AdminService::FailOver(bool accept_loss, std::chrono::milliseconds timeout,
                            Callback<Result<model::FailoverReport>> done) {
  executor_.Post([=, this, done = std::move(done)]() mutable {
    controller_.failover().FailOver(accept_loss, timeout, std::move(done));
  });
}

void AdminService::ReadMetadata(Callback<Result<metadata::ImagePtr>> done) {
  executor_.Post([this, done = std::move(done)]() mutable {
    if (!controller_.context().serving()) return done(controller::ShuttingDown());
    controller_.metadata().CatchUp([this, done = std::move(done)](const Status& caught_up) mutable {
      caught_up.ok() ? done(controller_.metadata().image()) : done(caught_up.error());
    });
  });
}

void AdminService::ChangeClients(metadata::ClientCommand command, Callback<Status> done) {
  executor_.Post([this, command = std::move(command), done = std::move(done)]() mutable {
    controller_.clients().Change({std::move(command)}, std::move(done));
  });
}

void AdminService::DescribeStores(Callback<model::StoreReports> done) {
  executor_.Post([this, done = std::move(done)]() mutable { controller_.stores().Describe(std::move(done)); });
}

void AdminService::SetStoreDraining(const std::string& name, bool draining, Callback<Status> done) {
  executor_.Post([=, this, done = std::move(done)]() mutable {
    controller_.stores().SetDraining(name, draining, std::move(done));
  });
}

void AdminService::ReplaceStore(const std::string& name, bool accept_loss, Callback<Status> done) {
  executor_.Post([=, this, done = std::move(done)]() mutable {
    controller_.stores().Replace(name, accept_loss, std::move(done));
  });
}

void AdminService::PurgeStore(const std::string& name, bool accept_loss, Callback<Status> done) {
  executor_.Post(
      [=, this, done = std::move(done)]() mutable { controller_.stores().Purge(name, accept_loss, std::move(done)); });
}

}  // namespace chronik::broker
