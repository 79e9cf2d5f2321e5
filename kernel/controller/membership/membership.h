// SPDX-License-Identifier: Apache-2.0
// Takes a node from its start to its committed registration, and answers other nodes that want to join.
//
//   1. A node without a generation gets one from Bootstrap, and stores it.
//   2. The metadata log is opened.
//   3. A founder proposes a cluster id.
//   4. The node registers. Seeing that committed proves that it has caught up with the metadata.
//   5. An image that is older than the oldest cluster version is raised to it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kernel/base/timer.h"
#include "kernel/cluster/discovery.h"
#include "kernel/controller/membership/cluster_guard.h"
#include "kernel/controller/membership/metadata_client.h"
#include "kernel/controller/membership/metadata_log.h"
#include "kernel/membership/bootstrap.h"

namespace chronik::controller {

class Membership {
 public:
  // The groups that the log store held at the start, or why the node cannot join.
  using Joined = Callback<Result<std::vector<GroupId>>>;

  Membership(Context& context, NodeIdentity& identity, MetadataClient& metadata, const ClusterGuard& guard);

  void Start(Joined done);
  // `done` runs once no log is being opened. Start does not call back afterwards.
  void Stop(Task done);

  void OnDiscovered(const cluster::Discovered& found);
  void OnPeer(NodeId peer, bool up);
  void OnMetadataReady();

  // Those who may found the cluster; empty if discovery has not named them.
  const std::vector<NodeId>& founders() const { return founders_; }

 private:
  void BeginBootstrap();
  void Step(const membership::Bootstrap::Input& input);
  void Tick();
  void Ask(NodeId peer);
  void OnDecided(model::Life life, bool campaign);
  void OpenLog(bool fresh, bool campaign);
  void OnLogOpened(Result<MetadataLog> opened, bool campaign);
  void Revoke();
  void Campaign(uint32_t attempts);
  Status AdoptStandaloneLog();
  void ProposeClusterId();
  void Register();
  void RaiseOldImage();
  void Finish(Status status);
  void ReportWaiting();
  std::string WhyNotFounding() const;
  std::vector<NodeId> AbsentFounders() const;
  std::string WhyTimedOut() const;
  void OnJoinRequest(NodeId from, const model::JoinRequest& request, Callback<Result<model::JoinResponse>> respond);

  Context& context_;
  NodeIdentity& identity_;
  MetadataClient& metadata_;
  const ClusterGuard& guard_;
  std::vector<NodeId> founders_;
  cluster::Discovered discovered_;  // the latest report
  std::optional<membership::Bootstrap> bootstrap_;
  std::vector<GroupId> stored_groups_;
  bool registering_ = false;
  Joined joined_;
  Timer tick_timer_;
  Timer report_timer_;
};

}  // namespace chronik::controller
