// SPDX-License-Identifier: Apache-2.0
// Sends this node's NodeStatus to all peers, every second and when it changes, and keeps theirs.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/timer.h"
#include "kernel/controller/context.h"
#include "kernel/controller/peers/replica_upkeep.h"
#include "kernel/controller/peers/store_monitor.h"
#include "kernel/controller/peers/vitals_exchange.h"
#include "kernel/model/node_status.h"
#include "kernel/partition/partition_manager.h"

namespace chronik::controller {

class StatusExchange {
 public:
  StatusExchange(Context& context, const partition::PartitionManagers& managers, StoreMonitor& monitor,
                 replica::PeerWindows& windows);

  // `upkeep` outlives this.
  void Start(ReplicaUpkeep& upkeep);
  void Stop();
  // The node has begun to serve, and its shards have been told which replicas to open.
  void OnServing();
  // The node hands its leaderships over, and must not be given any back.
  void OnHandOver();
  void OnPeer(NodeId peer, bool up);

  // Null if the node has not sent one since it connected.
  const model::NodeStatus* StatusOf(NodeId node) const;
  bool IsReady(NodeId node) const;
  // The node is connected, but its shard 0 has stopped sending.
  bool IsSilent(NodeId node) const;
  // The node is connected, ready, neither stuck nor silent, its disk answers, and its metadata is current.
  bool IsWorking(NodeId node) const;
  // A replica on a connected node has no room for records.
  bool AnyDiskIsFull() const;
  bool HasHungDisk(NodeId node) const { return HasFinding(node, "hung_disk"); }
  bool HasSlowDisk(NodeId node) const { return HasFinding(node, "slow_disk"); }
  bool HasStaleMetadata(NodeId node) const { return HasFinding(node, "stale_metadata"); }
  const VitalsExchange& vitals() const { return vitals_; }
  // The keys of the cluster's settings that both nodes know, and for which they have different values.
  std::vector<std::string> OtherSettingsOf(NodeId node) const;
  // Every member is alive, and has reported this node's value of the cluster's setting `key`.
  bool AllShare(const std::string& key) const;

 private:
  struct Received {
    model::NodeStatus status;
    Instant time;
  };
  using Conditions = std::vector<std::optional<partition::PartitionManager::Condition>>;  // by shard

  bool HasFinding(NodeId node, std::string_view kind) const;
  void Heartbeat();
  void Inspect();
  void OnInspected(Conditions shards, bool opening);
  void CollectFindings();
  std::vector<NodeId> HeardPeers() const;
  model::NodeStatus StatusFor(NodeId peer) const;
  void SendTo(NodeId peer);
  void Broadcast();

  Context& context_;
  const partition::PartitionManagers& managers_;
  StoreMonitor& monitor_;
  ReplicaUpkeep* upkeep_ = nullptr;  // from Start on
  VitalsExchange vitals_;
  model::NodeStatus own_;
  std::optional<model::Finding> hanging_transaction_;  // of the latest inspection
  bool handing_over_ = false;
  std::map<NodeId, Received> received_;
  Timer heartbeat_timer_;
  Timer inspect_timer_;
};

}  // namespace chronik::controller
