// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/partition_manager.h"

#include <utility>

#include "kernel/base/async.h"
#include "kernel/base/log.h"
#include "kernel/partition/replica_options.h"
#include "kernel/partition/stale_log_check.h"

namespace chronik::partition {
namespace {

constexpr std::chrono::seconds kReopenInterval{10};

}  // namespace

PartitionManager::PartitionManager(ShardState& shard, Dependencies dependencies)
    : shard_(shard),
      with_(std::move(dependencies)),
      cleaner_(shard, {with_.settings.cleaner_backoff, with_.cleaner_bytes, with_.random_seed}),
      scrubber_(shard, with_.metrics.registry(),
                {with_.scrub_bytes_per_second, with_.settings.scrub_interval, with_.random_seed}),
      retry_timer_(shard.executor),
      retention_timer_(shard.executor) {
  if (with_.sink == nullptr) return;
  archive_ =
      std::make_unique<ShardArchive>(shard.id, shard.executor,
                                     ShardArchive::Dependencies{with_.settings.archive, with_.archive_worker,
                                                                *with_.sink, with_.archive_monitor, with_.random_seed});
}

void PartitionManager::EnableArchive(const std::string& cluster_id, const archive::Access& access) {
  CHRONIK_CHECK_THREAD(shard_.executor);
  archive_->Enable(cluster_id);
  archive_->SetAccess(access);
  for (const auto& [group, slot] : slots_) {
    if (Partition* const partition = shard_.Find(group)) partition->archive().Wake();
  }
}

void PartitionManager::MakeRoom() {
  CHRONIK_CHECK_THREAD(shard_.executor);
  for (const auto& [group, partition] : shard_.partitions) partition->retention().CutOffArchived(true);
}

void PartitionManager::Start() {
  CHRONIK_CHECK_THREAD(shard_.executor);
  cleaner_.Start();
  scrubber_.Start();
  if (archive_) tier_prober_.Start();
  RetainLater();
}

void PartitionManager::RetainLater() {
  retention_timer_.Start(with_.settings.retention_check_interval, [this] {
    for (const auto& [group, partition] : shard_.partitions) partition->retention().Retain();
    RetainLater();
  });
}

void PartitionManager::Apply(const std::vector<GroupId>& removed, std::vector<model::LocalReplica> assigned) {
  CHRONIK_CHECK_THREAD(shard_.executor);
  for (const GroupId group : removed) Step(group, Input::kRemove);
  for (model::LocalReplica& replica : assigned) {
    const GroupId group = replica.ref.group;
    slots_[group].assignment = std::make_unique<model::LocalReplica>(std::move(replica));
    Step(group, Input::kAssign);
  }
}

void PartitionManager::Receive(GroupId group, replica::PeerMessage message) {
  Partition* const partition = shard_.Find(group);
  if (partition != nullptr && TrustsLog(group, partition->replica(), message)) partition->Receive(std::move(message));
}

bool PartitionManager::TrustsLog(GroupId group, const replica::Replica& replica, const replica::PeerMessage& message) {
  const auto doubted = in_doubt_.find(group);
  if (doubted == in_doubt_.end() || replica.raft() == nullptr) return true;
  const auto* const raft = std::get_if<replica::RaftMessage>(&message.body);
  if (raft == nullptr || message.to != doubted->second.self)
    return std::holds_alternative<replica::FetchEntries>(message.body);
  const LogVerdict verdict = JudgeFoundLog(*replica.raft(), raft->message);
  if (verdict == LogVerdict::kOwn) in_doubt_.erase(doubted);
  if (verdict != LogVerdict::kStale) return verdict == LogVerdict::kOwn;
  CHRONIK_LOG(kInfo) << "group " << group << ": this node has left it and joined again; its log is copied anew";
  Apply({group}, {doubted->second});
  return false;
}

void PartitionManager::Stop(Task done) {
  CHRONIK_CHECK_THREAD(shard_.executor);
  cleaner_.Stop();
  scrubber_.Stop();
  tier_prober_.Stop();
  retention_timer_.Cancel();
  if (archive_) archive_->Stop();
  if (slots_.empty()) return done();
  stopped_ = std::move(done);
  for (auto next = slots_.begin(); next != slots_.end();) Step((next++)->first, Input::kShutdown);
}

PartitionManager::Condition PartitionManager::Inspect() const {
  CHRONIK_CHECK_THREAD(shard_.executor);
  Condition condition;
  for (const auto& [group, partition] : shard_.partitions) {
    const replica::Replica& replica = partition->replica();
    if (replica.failed() || replica.damaged()) {
      condition.faults[group] = model::ReplicaFault::kFailed;
    } else if (replica.writes_refused()) {
      condition.faults[group] =
          replica.disk_full() ? model::ReplicaFault::kDiskFull : model::ReplicaFault::kWritesRefused;
    } else if (replica.raft() == nullptr) {
      condition.opening = true;
    } else if (partition->archive().tier_unreadable()) {
      condition.faults[group] = model::ReplicaFault::kUnreadableTier;
    }
  }
  if (slots_.size() == shard_.partitions.size()) return condition;
  for (const auto& [group, slot] : slots_) {
    if (slot.lifecycle.failed()) {
      condition.faults[group] = model::ReplicaFault::kFailed;
    } else if (shard_.Find(group) == nullptr) {
      condition.opening = true;
    }
  }
  return condition;
}

bool PartitionManager::FailedToOpen(GroupId group) const {
  CHRONIK_CHECK_THREAD(shard_.executor);
  const auto slot = slots_.find(group);
  return slot != slots_.end() && slot->second.lifecycle.failed();
}

void PartitionManager::Step(GroupId group, Input input) {
  using Action = ReplicaLifecycle::Action;
  Slot& slot = slots_[group];
  switch (slot.lifecycle.Step(input)) {
    case Action::kOpenLog: return OpenLog(group);
    case Action::kStart: return StartReplica(group, slot);
    case Action::kClose: return Close(group, slot);
    case Action::kDeleteLog: return DeleteLog(group);
    case Action::kUpdate: {
      const auto assignment = std::move(slot.assignment);
      if (in_doubt_.contains(group)) in_doubt_[group] = *assignment;
      shard_.Find(group)->replicas().SetMembers(*assignment);
      shard_.Find(group)->SetSettings(assignment->settings);
      return;
    }
    case Action::kNone: break;
  }
  if (slot.lifecycle.finished()) slots_.erase(group);
  if (slots_.empty() && stopped_) std::exchange(stopped_, nullptr)();
}

void PartitionManager::OpenLog(GroupId group) {
  with_.control.Post([this, group] {
    shard_.executor.Post([this, group, opened = with_.store.OpenGroup(group, shard_.id, true)]() mutable {
      if (!opened.ok()) return OnFailed(group, opened.error());
      slots_.at(group).log = std::make_unique<log::OpenedGroup>(*std::move(opened));
      Step(group, Input::kOpened);
    });
  });
}

void PartitionManager::StartReplica(GroupId group, Slot& slot) {
  const model::Settings& settings = with_.settings;
  const model::LocalReplica& assignment = *slot.assignment;
  replica::Options options =
      ReplicaOptions(settings, shard_, group, with_.peers, with_.entry_bytes_max, with_.random_seed(group));
  options.voters = assignment.founders;
  options.raft.self = assignment.self;
  options.raft.priority = assignment.priority;
  options.raft.max_uncommitted_bytes = UINT64_MAX;  // the WriteQueue makes producers wait where Raft would refuse
  // At a start all partitions of the shard replay at once.
  options.replay_bytes = static_cast<uint32_t>(
      std::clamp<uint64_t>(settings.read_bytes_per_shard / slots_.size(), 4 << 10, options.replay_bytes));
  const auto log = std::move(slot.log);
  if (assignment.rejoined && log->bounds.last_index > LogIndex{}) in_doubt_[group] = assignment;
  auto& partition = shard_.partitions[group];
  partition = std::make_unique<Partition>(
      shard_.executor, with_.store, shard_.cache, with_.events, with_.metrics, shard_.refused, shard_.producers,
      assignment.ref, assignment.topic, assignment.settings, std::move(options),
      replica::InSyncReplicas::Limits{settings.replica_lag_max, settings.replica_lag_max_entries}, std::move(*log),
      archive_.get());
  ++with_.metrics.held();
  partition->replicas().SetMembers(assignment);
  partition->writer().AskAboutTransactions(shard_.id, with_.transactions);
  if (settings.fetch_from_followers) partition->reader().ServeFollowerReads();
  with_.events.OnOpening(*partition);
  if (const Status started = partition->replica().Start(); !started.ok()) {
    // A replica that did not start must not write a checkpoint, so only its log is closed.
    with_.events.OnClosing(group);
    slot.log = std::make_unique<log::OpenedGroup>();
    slot.log->handle = partition->replica().handle();
    shard_.partitions.erase(group);
    --with_.metrics.held();
    return OnFailed(group, started.error());
  }
  if (const auto held = shard_.floors.find(group); held != shard_.floors.end()) {
    if (const std::optional<raft::Floor> floor = held->second) shard_.SetFloor(group, *floor);
  }
  if (assignment.priority == 0 && assignment.founders.size() > 1)
    partition->replicas().CampaignSoon(settings.tick, settings.election_ticks);
  slot.assignment.reset();
}

// Anything but corruption may pass, such as a full disk or too many open files.
void PartitionManager::OnFailed(GroupId group, const Error& error) {
  const model::LocalReplica& assignment = *slots_.at(group).assignment;
  const std::string name = "partition " + assignment.topic + "-" + std::to_string(assignment.ref.partition.value);
  CHRONIK_LOG(kError) << name << " cannot be opened: " << error;
  with_.events.OnOpenFailed(group, {error.code, name + ": " + error.message});
  if (error.code != ErrorCode::kCorrupt) to_retry_.insert(group);
  if (!retry_timer_.pending()) {
    retry_timer_.Start(kReopenInterval, [this] {
      for (const GroupId failed : std::exchange(to_retry_, {})) Step(failed, Input::kRetry);
    });
  }
  Step(group, Input::kFailed);
}

void PartitionManager::Close(GroupId group, Slot& slot) {
  in_doubt_.erase(group);
  if (const auto log = std::move(slot.log)) return CloseLog(group, log->handle);
  with_.events.OnClosing(group);
  shard_.Find(group)->Close([this, group] {
    // This runs inside the partition, which therefore is destroyed by a task of its own.
    shard_.executor.Post([this, group] {
      const log::GroupHandle handle = shard_.Find(group)->replica().handle();
      shard_.partitions.erase(group);
      --with_.metrics.held();
      CloseLog(group, handle);
    });
  });
}

void PartitionManager::CloseLog(GroupId group, log::GroupHandle handle) {
  with_.control.Post([this, group, handle] {
    with_.store.CloseGroup(handle);
    shard_.executor.Post([this, group] { Step(group, Input::kClosed); });
  });
}

void PartitionManager::DeleteLog(GroupId group) {
  with_.control.Post([this, group] {
    with_.store.DestroyGroup(group, [this, group](const Status& destroyed) {
      if (!destroyed.ok()) CHRONIK_LOG(kWarn) << "deleting group " << group << ": " << destroyed.error();
      shard_.executor.Post([this, group] { Step(group, Input::kDeleted); });
    });
  });
}

}  // namespace chronik::partition
