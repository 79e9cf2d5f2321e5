// SPDX-License-Identifier: Apache-2.0
// Runs the log stores of this node: registers their classes, serves operators, and owns the parts that watch the
// stores, move replicas and rebuild them.
#pragma once

#include <string>
#include <vector>

#include "kernel/controller/store_monitor.h"
#include "kernel/controller/store_mover.h"
#include "kernel/controller/store_rebuilder.h"
#include "kernel/model/topic_requests.h"

namespace chronik::controller {

class StoreService {
 public:
  StoreService(Context& context, MetadataClient& metadata, const partition::PartitionManagers& managers)
      : context_(context), metadata_(metadata), managers_(managers) {}

  // Before the first replica is assigned.
  void Start(const std::vector<GroupId>& stored_groups);
  void OnImage();
  void Stop();
  // Whether the metadata lacks this node's storage classes, and can take them.
  bool NeedsRegistration() const;

  StoreMonitor& monitor() { return monitor_; }
  std::vector<model::Finding> findings();

  // See broker::Admin and broker::ClusterAdmin.
  void Describe(Callback<model::StoreReports> done) { mover_.Describe(std::move(done)); }
  void SetDraining(const std::string& name, bool draining, Callback<Status> done);
  void Replace(const std::string& name, bool accept_loss, Callback<Status> done);
  void ChooseDirectories(const std::vector<model::DirectoryChoice>& choices, Callback<model::Errors> done);

 private:
  void Tick();
  void OnState(const stores::StoreSet::Member& member);
  void Register();
  void Export(const stores::StoreSet::Member& member);
  void CheckTopics();
  Result<size_t> Find(const std::string& name) const;
  void ChooseDirectory(const model::DirectoryChoice& choice, Callback<Status> done);

  Context& context_;
  MetadataClient& metadata_;
  const partition::PartitionManagers& managers_;
  StoreMonitor monitor_{context_, metadata_, managers_};
  StoreMover mover_{context_, managers_};
  StoreRebuilder rebuilder_{context_, metadata_};
  Timer timer_{context_.executor};
  Timer register_timer_{context_.executor};
  std::map<std::pair<std::string, PartitionId>, size_t> early_pins_;  // for partitions that do not exist yet
  bool registering_ = false;
  uint64_t checked_changes_ = 0;  // of the image that topic_findings_ are about
  std::vector<model::Finding> topic_findings_;
};

}  // namespace chronik::controller
