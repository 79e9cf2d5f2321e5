// SPDX-License-Identifier: Apache-2.0
// The control plane of one node. It owns the services below and passes the events of the metadata group and of the
// transport on to them. Shard 0 only, unless a method says otherwise.
//
// Reader's order: ../context.h, ../membership/membership.h (startup), ../membership/metadata_client.h,
// ../stores/reconciler.h, ../topics/leader_tracker.h.
#pragma once

#include "kernel/controller/archive/lease_keeper.h"
#include "kernel/controller/archive/metadata_archiver.h"
#include "kernel/controller/main/reporter.h"
#include "kernel/controller/main/startup.h"
#include "kernel/controller/membership/client_settings.h"
#include "kernel/controller/membership/copy_check.h"
#include "kernel/controller/membership/floor_exchange.h"
#include "kernel/controller/membership/membership.h"
#include "kernel/controller/membership/stamp_exchange.h"
#include "kernel/controller/peers/pulse_exchange.h"
#include "kernel/controller/peers/throttles.h"
#include "kernel/controller/stores/reconciler.h"
#include "kernel/controller/topics/decommissioner.h"
#include "kernel/controller/topics/forced_recovery.h"
#include "kernel/controller/topics/leader_tracker.h"
#include "kernel/controller/topics/leadership_transfers.h"
#include "kernel/controller/topics/producer_id_allocator.h"
#include "kernel/controller/topics/reassignments.h"
#include "kernel/controller/topics/topic_service.h"

namespace chronik::controller {

class Controller final : private MetadataEvents, private cluster::LinkEvents {
 public:
  // The arguments outlive the controller. `managers` may be filled until Start.
  Controller(const model::Settings& settings, Environment& environment, partition::ShardMap shards,
             const partition::PartitionManagers& managers, partition::RaftMetrics& metrics,
             replica::RecoveryLimits& recovery_limits, sink::ArchiveMonitor& archive_monitor);

  // Before Start.
  void OnTopicDeleted(Callback<const metadata::Topic&> listener) { on_topic_deleted_ = std::move(listener); }

  // `done` runs when the node can serve clients, or with what prevents that. It may never run if Stop comes first.
  void Start(Callback<Status> done);
  // A controlled shutdown begins.
  void OnHandOver() { statuses_.OnHandOver(); }
  // No replica is assigned to a shard once this returns.
  void Stop(Task done);
  // See LeaseKeeper::TakeOver. kUnsupportedVersion below cluster version 3.
  void TakeOverArchive(Callback<Status> done);
  void OnDiscovered(const cluster::Discovered& found);

  // On the shard `here`.
  const ClusterState& state(ShardId here) const { return context_.states[here.value]; }
  // Runs `work(answer)` on shard 0, and `done` back on the shard `here`.
  template <class T, class Work>
  void CallFrom(ShardId here, Callback<T> done, Work work) {
    CallOn(context_.executor, context_.shards.at(here).executor, std::move(done), std::move(work));
  }
  // On the shard `here`. See MetadataClient::CatchUp; that shard's image is then current, too.
  void CatchUpWithMetadata(ShardId here, Callback<Status> done);
  void AllocateProducerId(ShardId here, Callback<Result<model::NewProducerId>> done);

  Context& context() { return context_; }
  MetadataClient& metadata() { return metadata_; }
  LeaderTracker& leaders() { return leaders_; }
  TopicService& topics() { return topics_; }
  Reassignments& reassignments() { return reassignments_; }
  Decommissioner& decommissioner() { return decommissioner_; }
  LeadershipTransfers& transfers() { return transfers_; }
  ForcedRecovery& recovery() { return recovery_; }
  const NodeMonitor& nodes() const { return nodes_; }
  const StatusExchange& statuses() const { return statuses_; }
  UsageExchange& usages() { return usages_; }
  Throttles& throttles() { return throttles_; }
  ClientSettings& clients() { return clients_; }
  Upgrades& upgrades() { return upgrades_; }
  StoreService& stores() { return stores_; }
  FloorExchange& floors() { return floors_; }
  MetadataArchiver* archiver() { return archiver_.get(); }  // null without a sink
  Reporter& reporter() { return reporter_; }

 private:
  void OnImage(const metadata::ImagePtr& image, const metadata::Effect* effect) override;
  void OnMetadataReady() override;
  void OnMetadataFatal(const Error& error) override { context_.environment.on_fatal(error); }
  void OnMetadataFailed(const Error& error) override;
  void OnMetadataRefused(const Error& error) override { startup_.OnMetadataRefused(error); }

  void OnMessages(ShardId shard, std::vector<cluster::GroupMessage> messages) override;
  void OnFrame(NodeId from, cluster::FrameKind kind, Bytes frame) override;
  void OnHello(NodeId peer, const cluster::Hello& hello) override;
  void OnOtherCluster(NodeId peer, const cluster::Hello& hello) override;
  void OnPeer(NodeId peer, bool up, bool process_gone, const std::string& why) override;

  void OnIdentified(NodeId peer);
  void RememberCluster(const metadata::MetadataImage& image);
  void NoteShutdown(NodeId peer, bool up);
  void SetConnected(NodeId peer, bool up, const std::string& why);
  void Serve(const std::vector<GroupId>& stored_groups);

  const partition::PartitionManagers& managers_;
  cluster::Links links_;
  cluster::Calls calls_;
  Context context_;

  // In the order of the folders in LAYERS. A service is given only those above it.
  NodeIdentity identity_{context_};
  ClusterGuard guard_{context_, identity_, [this](NodeId peer) { OnIdentified(peer); }};
  MetadataClient metadata_{context_, identity_, guard_, *this};
  PeerDirectory peers_{context_};
  Membership membership_{context_, identity_, metadata_, guard_};
  StampExchange stamps_{context_, identity_, metadata_, guard_};
  FloorExchange floors_{context_, identity_, metadata_, guard_};
  CopyCheck copy_check_{context_, identity_, metadata_};
  ClusterLog log_{context_, metadata_};
  Upgrades upgrades_{context_, metadata_, guard_, peers_};
  ClientSettings clients_{context_, metadata_};

  StoreMonitor store_monitor_{context_, metadata_, managers_};
  SelfTests self_tests_{context_, store_monitor_};
  StatusExchange statuses_;
  UsageExchange usages_{context_};
  SizeExchange sizes_{context_};
  PulseExchange pulses_{context_};
  MajorityCheck majorities_{context_, self_tests_, statuses_};
  NodeMonitor nodes_{context_, statuses_, usages_};
  Throttles throttles_;

  StoreService stores_{context_, metadata_, managers_, store_monitor_, majorities_, sizes_};
  Reconciler reconciler_{context_, identity_, managers_, stores_.intake()};

  LeaderTracker leaders_;
  ProducerIdAllocator producer_ids_{context_, metadata_};
  Reassignments reassignments_{context_, metadata_};
  LeaderReturner returner_{context_, metadata_, statuses_};
  LeadershipTransfers transfers_{context_, leaders_.waiters(), returner_};
  ForcedRecovery recovery_{context_, identity_, metadata_, peers_, leaders_.waiters(), floors_};
  TopicService topics_{context_, metadata_, leaders_, nodes_};
  Decommissioner decommissioner_{context_, identity_, metadata_, nodes_};

  Startup startup_{context_, stores_, clients_};
  Reporter reporter_;
  std::shared_ptr<MetadataArchiver> archiver_;  // null without a sink
  std::shared_ptr<LeaseKeeper> lease_;          // likewise
  Callback<const metadata::Topic&> on_topic_deleted_;
};

}  // namespace chronik::controller
