// SPDX-License-Identifier: Apache-2.0
// The replicas of one partition as its leader manages them: the ISR, the claim that other nodes are told,
// reassignments, learners in other datacenters, and the transfer of leadership. Shard thread only.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "kernel/base/timer.h"
#include "kernel/model/data_requests.h"
#include "kernel/partition/leadership_events.h"
#include "kernel/partition/move_progress.h"
#include "kernel/partition/partition_context.h"
#include "kernel/partition/remote_replicas.h"

namespace chronik::partition {

class ReplicaSet {
 public:
  ReplicaSet(PartitionContext& context, const replica::Options& options, replica::InSyncReplicas::Limits in_sync)
      : context_(context),
        replica_(context.replica),
        ticks_(*options.ticks),
        self_(options.raft.self),
        in_sync_(in_sync),
        campaign_timer_(context.executor) {}

  // The voters and learners that the metadata assigns. A leader changes its group's configuration to match.
  void SetMembers(const model::LocalReplica& assignment);
  // The last assignment is not older than this replica's leadership in that term.
  void ConfirmMembers(Term led);

  // Begins once that node's replica has caught up, if that happens within `patience`.
  void TransferLeadership(NodeId to, Duration patience, const char* cause);
  bool HandOver(const char* cause) {
    events_.OnTransfer(cause);
    return remote_ ? replica_.HandOver(remote_->roles().home) : replica_.HandOver();
  }
  // The preferred leader of a new partition does not wait for an election timeout. It asks for votes every `pause`,
  // until the others have opened the partition or a leader is elected.
  void CampaignSoon(std::chrono::milliseconds pause, uint32_t attempts);

  ReplicaId self() const { return self_; }
  model::LeaderInfo leader() const;
  Error WhyNotServing() const;
  // The replicas in sync that count for min.insync.replicas, with those that a new leader has not heard yet.
  size_t presumed_in_sync() const {
    return in_sync_.followers().size() + in_sync_.awaited() + 1 + (CountsLearners() ? remote_->presumed_in_sync() : 0);
  }
  bool IsPresumedInSync(ReplicaId follower) const {
    return in_sync_.Awaits(follower) || std::ranges::binary_search(in_sync_.followers(), follower);
  }
  size_t CopiesOf(LogIndex index) const;
  // `first`, or an earlier entry that an in-sync follower still needs from this leader.
  LogIndex FirstNeeded(LogIndex first) const;
  bool stretched() const { return remote_ != nullptr; }
  // How far the datacenter of `nodes` is behind. Only while leads_stretched().
  model::CopyLag LagOf(const std::vector<NodeId>& nodes) const;
  bool leads_stretched() const { return remote_ && replica_.is_ready(); }

  // The replica's events. After a tick at which LookIfDue has returned true, call AdvanceMove.
  bool LookIfDue();
  void AdvanceMove();
  void OnHeardFrom(ReplicaId from);
  void LookWhoIsInSync();
  bool MayQuiesce() const;
  void OnRenamed();
  void OnReadOnly();
  void OnSoftState(const raft::SoftState& state);
  void OnReady();
  void Close() { campaign_timer_.Cancel(); }

 private:
  bool CountsLearners() const;
  void KeepTicking();
  void AlignMembers();
  std::vector<ReplicaId> WantedLearners() const;
  bool HasFinishedMove() const;
  bool IsMoveStalled(const std::vector<raft::PeerStatus>& peers, std::vector<ReplicaId> in_sync);
  void TransferIfLevel();

  PartitionContext& context_;
  replica::Replica& replica_;
  const replica::TickSchedule& ticks_;
  const ReplicaId self_;
  std::vector<ReplicaId> members_;
  std::optional<uint32_t> move_;  // the one under way, to members_
  Term confirmed_in_;             // see ConfirmMembers
  MoveProgress move_progress_;
  bool claimed_ = false;  // others were told that this replica leads, with the next two
  bool reconfiguring_ = false;
  bool move_stalled_ = false;
  replica::InSyncReplicas in_sync_;         // of the voters
  std::unique_ptr<RemoteReplicas> remote_;  // null unless the cluster is stretched
  uint64_t looked_ = 0;                     // when it looked who is in sync, in ticks
  NodeId successor_;                        // who shall lead instead; 0: nobody
  Instant successor_until_{};
  Timer campaign_timer_;
  std::unique_ptr<LedPartitionMetrics> led_metrics_;  // while it leads
  std::optional<Instant> leaderless_since_;
  LeadershipEvents events_{context_};
};

}  // namespace chronik::partition
