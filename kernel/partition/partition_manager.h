// SPDX-License-Identifier: Apache-2.0
// Opens, closes and deletes the replicas of one shard, and runs their retention and compaction. It drives one
// ReplicaLifecycle per replica, and is the only caller of the log store's blocking operations on their logs.
//
// The shard's thread only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "kernel/base/timer.h"
#include "kernel/health/transaction_watch.h"
#include "kernel/log/log_store.h"
#include "kernel/model/local_replica.h"
#include "kernel/model/node_status.h"
#include "kernel/model/settings.h"
#include "kernel/partition/damage_scanner.h"
#include "kernel/partition/log_cleaner.h"
#include "kernel/partition/log_move.h"
#include "kernel/partition/log_scrubber.h"
#include "kernel/partition/partition_events.h"
#include "kernel/partition/raft_metrics.h"
#include "kernel/partition/replica_lifecycle.h"
#include "kernel/partition/shard_archive.h"
#include "kernel/partition/shard_state.h"
#include "kernel/partition/tier_prober.h"
#include "kernel/partition/transactions.h"

namespace chronik::partition {

stores::Need NeedOf(const model::LocalReplica& replica);

class PartitionManager {
 public:
  // Everything here outlives the manager.
  struct Dependencies {
    const model::Settings& settings;
    stores::StoreSet& stores;
    RaftMetrics& metrics;
    PartitionEvents& events;
    TransactionCoordinators& transactions;
    replica::Peers* peers;  // null on a node without a cluster
    size_t entry_bytes_max;
    std::shared_ptr<CleanerMemory> cleaner_memory;
    SharedBudget& scrub_bytes_per_second;
    std::function<uint64_t(GroupId)> random_seed;
    sink::Sink* sink;  // null on a node without one
    Executor& archive_worker;
    sink::ArchiveMonitor& archive_monitor;
    SharedBudget& archive_memory;
    uint64_t archive_loan_bytes_max;
    size_t shard_count;
  };

  PartitionManager(ShardState& shard, Dependencies dependencies);

  // Begins retention, compaction and scrubbing.
  void Start();
  // The disk is full. The replicas that notice may be others than those which hold the space.
  void MakeRoom();
  LogCleaner& cleaner() { return cleaner_; }
  // Begins archiving, or changes the access. The node must have a sink.
  void EnableArchive(const std::string& cluster_id, const archive::Access& access);
  // Deletes `removed` with their data, then opens or updates `assigned`.
  void Apply(const std::vector<GroupId>& removed, std::vector<model::LocalReplica> assigned);
  // From another replica of the group.
  void Receive(GroupId group, replica::PeerMessage message);
  // Closes every replica with a checkpoint, and finishes the deletions in progress. No Apply may follow.
  void Stop(Task done);

  // One at a time.
  void Move(std::shared_ptr<MoveOrder> order, Callback<Status> done);
  void OnStoreState(const stores::Store& store, model::StoreState state);
  // Has some replica of that store test this shard's lane. False if none can.
  bool ProbeLane(const stores::Store& store);

  struct OpenReplica {
    stores::Resident resident;
    std::string topic;
    PartitionId partition;
    Offset end;
    bool running = false;  // from a log that has entries
  };
  // Ascending by group, from `first` on; fewer than `limit` only at the end.
  std::vector<OpenReplica> Survey(GroupId first, size_t limit) const;

  struct Condition {
    bool opening = false;  // some replica does not take part in its group yet
    std::map<GroupId, model::ReplicaFault> faults;
    std::set<GroupId> damaged;                          // of those: the ones whose data is at fault
    std::optional<model::Finding> hanging_transaction;  // the first one in a partition that this node leads
  };
  Condition Inspect();
  bool FailedToOpen(GroupId group) const;

 private:
  using Input = ReplicaLifecycle::Input;

  struct Slot {
    ReplicaLifecycle lifecycle;
    // The initial options of the replica. A node with one store drops them once it runs, to save memory.
    std::unique_ptr<model::LocalReplica> assignment;
    std::unique_ptr<log::OpenedGroup> log;  // between opening the log and starting the replica
    stores::Store* store = nullptr;         // while the log is open
    health::TransactionWatch transactions;
    bool corrupt = false;  // the reason why it has failed to open
  };

  void Step(GroupId group, Input input);
  void OpenLog(GroupId group);
  void StartReplica(GroupId group, Slot& slot);
  bool TrustsLog(GroupId group, const replica::Replica& replica, const replica::PeerMessage& message);
  void OnFailed(GroupId group, const Error& error);
  void Close(GroupId group, Slot& slot);
  void CloseLog(GroupId group, log::GroupHandle handle);
  void DeleteLog(GroupId group);
  std::optional<model::Finding> FindHangingTransaction();
  void RetainLater();
  void Retain(bool configs_are_current);
  void FinishStop();

  ShardState& shard_;
  const Dependencies with_;
  LogCleaner cleaner_;
  LogScrubber scrubber_;
  DamageScanner damage_scanner_{shard_};
  TierProber tier_prober_{shard_, with_.settings.archive.lease_interval};
  std::unique_ptr<ShardArchive> archive_;  // null without a sink
  std::map<GroupId, Slot> slots_;
  std::map<GroupId, model::LocalReplica> in_doubt_;  // see JudgeFoundLog
  std::set<GroupId> to_retry_;
  std::set<const stores::Store*> hung_;
  std::unique_ptr<LogMove> move_;
  Timer retry_timer_;
  Timer retention_timer_;
  bool stopping_ = false;
  Task stopped_;
};

using PartitionManagers = std::vector<std::unique_ptr<PartitionManager>>;  // by shard

}  // namespace chronik::partition
