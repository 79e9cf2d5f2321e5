// SPDX-License-Identifier: Apache-2.0
// Runs the log stores of this node: registers their classes, serves operators, and owns the parts that take
// replicas in, move them and rebuild them.
#pragma once

#include <string>
#include <vector>

#include "kernel/controller/peers/replica_upkeep.h"
#include "kernel/controller/peers/store_monitor.h"
#include "kernel/controller/stores/damage_rebuilder.h"
#include "kernel/controller/stores/store_mover.h"
#include "kernel/controller/stores/store_rebuilder.h"
#include "kernel/model/topic_requests.h"

namespace chronik::controller {

class StoreService final : public ReplicaUpkeep {
 public:
  StoreService(Context& context, MetadataClient& metadata, const partition::PartitionManagers& managers,
               const StoreMonitor& monitor, MajorityCheck& majorities, SizeExchange& sizes)
      : context_(context),
        metadata_(metadata),
        managers_(managers),
        monitor_(monitor),
        majorities_(majorities),
        sizes_(sizes) {}

  // Before the first replica is assigned.
  void Start(const std::vector<GroupId>& stored_groups);
  void OnImage();
  void Stop();
  // Whether the metadata lacks this node's storage classes.
  bool NeedsRegistration() const;

  ReplicaIntake& intake() { return intake_; }

  std::vector<model::Finding> findings() override;
  model::ReplicaSizes homeless() const override;
  bool deciding() const override { return intake_.deciding(); }
  void OnDamaged(const std::set<GroupId>& groups) override { damage_rebuilder_.Tick(groups); }

  // The first store is the default one.
  void Describe(Callback<model::StoreReports> done) { mover_.Describe(std::move(done)); }
  // Begins to move a store's replicas to the others of its class, or ends that.
  void SetDraining(const std::string& name, bool draining, Callback<Status> done);
  // Gives up the replicas of an offline store, which are then copied from their leaders, and takes its present disk
  // into use. kPolicyViolation without `accept_loss` if that may lose records.
  void Replace(const std::string& name, bool accept_loss, Callback<Status> done);
  // Deletes the logs that a replacement has set aside. kPolicyViolation without `accept_loss` if there are any.
  void Purge(const std::string& name, bool accept_loss, Callback<Status> done);
  // See broker::ClusterAdmin.
  void ChooseDirectories(const std::vector<model::DirectoryChoice>& choices, Callback<model::Errors> done);

 private:
  void Tick();
  void OnState(const stores::StoreSet::Member& member);
  void Register();
  void Export(const stores::StoreSet::Member& member);
  void CheckTopics();
  void CheckStore(const stores::StoreSet::Member& member, std::vector<model::Finding>& out) const;
  Result<size_t> Find(const std::string& name) const;
  void ChooseDirectory(const model::DirectoryChoice& choice, Callback<Status> done);

  Context& context_;
  MetadataClient& metadata_;
  const partition::PartitionManagers& managers_;
  const StoreMonitor& monitor_;
  MajorityCheck& majorities_;
  SizeExchange& sizes_;
  ReplicaIntake intake_{context_, sizes_};
  StoreMover mover_{context_, managers_, intake_};
  StoreRebuilder rebuilder_{context_, metadata_, majorities_, sizes_, intake_};
  DamageRebuilder damage_rebuilder_{context_, metadata_, majorities_};
  Timer timer_{context_.executor};
  Timer register_timer_{context_.executor};
  std::map<std::pair<std::string, PartitionId>, size_t> early_pins_;  // for partitions that do not exist yet
  bool registering_ = false;
  uint64_t checked_changes_ = 0;  // of the image that topic_findings_ are about
  std::vector<model::Finding> topic_findings_;
};

}  // namespace chronik::controller
