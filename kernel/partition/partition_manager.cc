// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/partition_manager.h"

#include <format>
#include <utility>

#include "kernel/base/activity.h"
#include "kernel/base/async.h"
#include "kernel/base/log.h"
#include "kernel/base/mutation.h"
#include "kernel/health/conditions.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/partition/linked_log.h"
#include "kernel/partition/replica_options.h"
#include "kernel/partition/stale_log_check.h"
#include "kernel/partition/write_pause.h"

namespace chronik::partition {
namespace {

constexpr std::chrono::seconds kReopenInterval{10};

// A replica whose writes are refused may not have stored the floor's term.
bool NeedsFloor(const replica::Replica& replica) {
  return replica.raft() == nullptr || replica.raft()->is_below_floor() || replica.writes_refused();
}

}  // namespace

stores::Need NeedOf(const model::LocalReplica& replica) {
  return {replica.storage_class,
          metadata::IsInternalTopic(replica.topic),
          replica.settings.compact,
          static_cast<uint64_t>(replica.settings.max_message_bytes),
          std::nullopt,
          replica.ref.topic};
}

PartitionManager::PartitionManager(ShardState& shard, Dependencies dependencies)
    : shard_(shard),
      with_(std::move(dependencies)),
      cleaner_(shard, {with_.settings.cleaner_backoff, with_.cleaner_memory, with_.random_seed}),
      scrubber_(shard, with_.metrics.registry(),
                {with_.scrub_bytes_per_second, with_.settings.scrub_interval, with_.random_seed}),
      retry_timer_(shard.executor),
      retention_timer_(shard.executor) {
  if (with_.sink == nullptr) return;
  archive_ = std::make_unique<ShardArchive>(
      shard.id, shard.executor,
      ShardArchive::Dependencies{with_.settings.archive, with_.archive_worker, *with_.sink, with_.archive_monitor,
                                 with_.archive_memory, with_.archive_loan_bytes_max, with_.random_seed});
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
    if (!shard_.confirm_configs || CHRONIK_MUTANT(retention_trusts_old_configs)) return Retain(true);
    shard_.confirm_configs([this](const Status& confirmed) {
      if (!stopping_) Retain(confirmed.ok());
    });
  });
}

void PartitionManager::Retain(bool configs_are_current) {
  NameActivity("retention");
  uint64_t log_bytes = 0;  // of the node, if the other shards hold as much
  for (const auto& [group, partition] : shard_.partitions)
    log_bytes += partition->replica().log_bytes() * with_.shard_count;
  for (const auto& [group, partition] : shard_.partitions) {
    Retention& retention = partition->retention();
    configs_are_current ? retention.Retain(slots_.at(group).store->catch_up_room().IsCrowdedBy(log_bytes))
                        : retention.FreeDeleted();
  }
  RetainLater();
}

void PartitionManager::Apply(const std::vector<GroupId>& removed, std::vector<model::LocalReplica> assigned) {
  CHRONIK_CHECK_THREAD(shard_.executor);
  for (const GroupId group : removed) Step(group, Input::kRemove);
  for (model::LocalReplica& replica : assigned) {
    const GroupId group = replica.ref.group;
    auto& known = slots_[group].assignment;
    if (known && known->self == replica.self && !known->rejoined) replica.rejoined = false;
    known = std::make_unique<model::LocalReplica>(std::move(replica));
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
  damage_scanner_.Stop();
  tier_prober_.Stop();
  retention_timer_.Cancel();
  stopping_ = true;
  if (archive_) archive_->Stop();
  stopped_ = std::move(done);
  FinishStop();
  for (auto next = slots_.begin(); next != slots_.end();) Step((next++)->first, Input::kShutdown);
}

void PartitionManager::FinishStop() {
  if (slots_.empty() && !move_ && stopped_) std::exchange(stopped_, nullptr)();
}

void PartitionManager::Move(std::shared_ptr<MoveOrder> order, Callback<Status> done) {
  CHRONIK_CHECK_THREAD(shard_.executor);
  const GroupId group = order->group;
  const auto slot = slots_.find(group);
  if (slot == slots_.end() || slot->second.lifecycle.state() != ReplicaLifecycle::State::kOpen ||
      slot->second.store == &order->to)
    return done(Error{ErrorCode::kShuttingDown, "the replica is not open"});
  const auto reopen = [this, group] {
    if (shard_.Find(group)->replica().raft()->is_relied_on()) shard_.live_nodes.ReportLapse();
    Step(group, Input::kReopen);
  };
  move_ = std::make_unique<LogMove>(shard_, with_.stores, *slot->second.store, std::move(order), reopen,
                                    [this, done = std::move(done)](const Status& moved) mutable {
                                      move_.reset();
                                      done(moved);
                                      FinishStop();
                                    });
}

void PartitionManager::OnStoreState(const stores::Store& store, model::StoreState state) {
  CHRONIK_CHECK_THREAD(shard_.executor);
  using enum model::StoreState;
  state == kHung ? void(hung_.insert(&store)) : void(hung_.erase(&store));
  for (auto next = slots_.begin(); next != slots_.end();) {
    const auto& [group, slot] = *next++;
    Partition* const partition = slot.store == &store ? shard_.Find(group) : nullptr;
    if (partition != nullptr && state == kHung) partition->replicas().HandOver("its store hangs");
    if (partition != nullptr && state == kFailed)
      partition->replica().FailForGood({ErrorCode::kStorage, "store '" + store.options().name + "' has failed"});
    if (state == kOnline && slot.lifecycle.failed()) Step(group, Input::kRetry);
  }
}

bool PartitionManager::ProbeLane(const stores::Store& store) {
  return std::ranges::any_of(shard_.partitions, [&](const auto& each) {
    return slots_.at(each.first).store == &store && each.second->replica().ProbeLane();
  });
}

std::vector<PartitionManager::OpenReplica> PartitionManager::Survey(GroupId first, size_t limit) const {
  CHRONIK_CHECK_THREAD(shard_.executor);
  std::vector<OpenReplica> all;
  for (auto at = slots_.lower_bound(first); at != slots_.end() && all.size() < limit; ++at) {
    const auto& [group, slot] = *at;
    const Partition* const partition = shard_.Find(group);
    if (partition == nullptr) continue;
    const replica::Replica& replica = partition->replica();
    const bool running = replica.raft() != nullptr && !replica.failed() && replica.durable_index() > LogIndex{};
    all.push_back({{group, slot.store->index(), slot.assignment ? NeedOf(*slot.assignment) : stores::Need{},
                    replica.disk_bytes()},
                   partition->context().topic,
                   partition->context().ref.partition,
                   replica.log_end_offset(),
                   running});
  }
  return all;
}

// Followers watch too, so that an election does not restart the wait. The transactions of a linked topic are the
// source's, and its promotion aborts them.
std::optional<model::Finding> PartitionManager::FindHangingTransaction() {
  const Instant now = shard_.executor.Now();
  const PartitionContext* first = nullptr;
  for (const auto& [group, partition] : shard_.partitions) {
    const PartitionContext& context = partition->context();
    if (context.state.producers().transactions().open() == 0 || HasOnlyCopies(context)) continue;
    const bool hangs = slots_.at(group).transactions.Observe(
        context.last_stable_offset(), context.replica.high_watermark(), now, with_.settings.transactions.max_timeout);
    if (hangs && context.replica.is_ready() && (first == nullptr || group < first->ref.group)) first = &context;
  }
  if (first == nullptr) return std::nullopt;
  return health::Found(
      "hanging_transaction",
      std::format("partition {}: the transaction at offset {} has been open for longer than transactions.max_timeout",
                  first->name(), first->last_stable_offset().value));
}

PartitionManager::Condition PartitionManager::Inspect() {
  CHRONIK_CHECK_THREAD(shard_.executor);
  Condition condition;
  condition.hanging_transaction = FindHangingTransaction();
  for (const auto& [group, partition] : shard_.partitions) {
    const replica::Replica& replica = partition->replica();
    if (replica.damaged() || partition->corrupt()) condition.damaged.insert(group);
    if (replica.failed() || replica.damaged() || damage_scanner_.Suspects(group)) {
      condition.faults[group] = model::ReplicaFault::kFailed;
    } else if (replica.writes_refused() || (!hung_.empty() && hung_.contains(slots_.at(group).store))) {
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
      if (slot.corrupt) condition.damaged.insert(group);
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
  const bool ends = input == Input::kRemove || input == Input::kShutdown;
  if (ends && move_ && move_->group() == group) move_->Cancel();
  WritePause* const pause = WritePause::Find(shard_, group);
  if (pause != nullptr && (ends || input == Input::kFailed)) pause->End();
  Slot& slot = slots_[group];
  switch (slot.lifecycle.Step(input)) {
    case Action::kOpenLog: return OpenLog(group);
    case Action::kStart: return StartReplica(group, slot);
    case Action::kClose: return Close(group, slot);
    case Action::kDeleteLog: return DeleteLog(group);
    case Action::kUpdate: {
      const auto& assignment = slot.assignment;
      if (in_doubt_.contains(group)) in_doubt_[group] = *assignment;
      shard_.Find(group)->replicas().SetMembers(*assignment);
      shard_.Find(group)->SetTopicName(assignment->topic);
      shard_.Find(group)->SetSettings(assignment->settings);
      if (with_.stores.plain()) slot.assignment.reset();
      return;
    }
    case Action::kNone: break;
  }
  if (slot.lifecycle.finished()) slots_.erase(group);
  FinishStop();
}

void PartitionManager::OpenLog(GroupId group) {
  const model::LocalReplica& assignment = *slots_.at(group).assignment;
  const uint32_t generation = assignment.self.generation();
  const auto open = [this, group](const Result<stores::Store*>& store) {
    if (!store.ok()) return OnFailed(group, store.error());
    slots_.at(group).store = *store;
    (*store)->Open(shard_.id, group, true, [this, group](Result<log::OpenedGroup> opened) {
      if (!opened.ok()) return OnFailed(group, opened.error());
      slots_.at(group).log = std::make_unique<log::OpenedGroup>(*std::move(opened));
      Step(group, Input::kOpened);
    });
  };
  auto locate = [=, this, need = NeedOf(assignment)] { with_.stores.Locate(shard_.id, group, generation, need, open); };
  if (move_ && move_->group() == group && move_->awaits_close()) return move_->Finish(generation, std::move(locate));
  locate();
}

void PartitionManager::StartReplica(GroupId group, Slot& slot) {
  const model::Settings& settings = with_.settings;
  const model::LocalReplica& assignment = *slot.assignment;
  replica::Options options =
      ReplicaOptions(settings, shard_, group, with_.peers, with_.entry_bytes_max, with_.random_seed(group));
  options.entry_bytes_max = std::min<size_t>(options.entry_bytes_max, slot.store->log().caps().max_entry_bytes);
  options.voters = assignment.founders;
  options.raft.self = assignment.self;
  options.raft.priority = assignment.priority;
  options.raft.max_uncommitted_bytes = UINT64_MAX;  // the WriteQueue makes producers wait where Raft would refuse
  if (!metadata::IsInternalTopic(assignment.topic)) {
    options.admit_catch_up = [this, group](uint64_t bytes, uint64_t rest_bytes) {
      return slots_.at(group).store->catch_up_room().Admit(group, bytes, rest_bytes, shard_.executor.Now());
    };
  }
  // At a start all partitions of the shard replay at once.
  options.replay_bytes = static_cast<uint32_t>(
      std::clamp<uint64_t>(settings.read_bytes_per_shard / slots_.size(), 4 << 10, options.replay_bytes));
  const auto log = std::move(slot.log);
  if (assignment.rejoined && log->bounds.last_index > LogIndex{}) in_doubt_[group] = assignment;
  damage_scanner_.OnOpened(group, log->first_damaged);
  auto& partition = shard_.partitions[group];
  partition = std::make_unique<Partition>(
      shard_.executor, slot.store->log(), shard_.cache, with_.events, with_.metrics, shard_.refused, shard_.producers,
      assignment.ref, assignment.topic, assignment.settings, std::move(options),
      replica::InSyncReplicas::Limits{settings.replica_lag_max, settings.replica_lag_max_entries}, std::move(*log),
      archive_.get());
  ++with_.metrics.held();
  ++*with_.settings.groups.replicas;
  partition->context().agreed_clock = &shard_.agreed_clock;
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
    --*with_.settings.groups.replicas;
    return OnFailed(group, started.error());
  }
  if (const auto held = shard_.floors.find(group); held != shard_.floors.end()) {
    if (const std::optional<raft::Floor> floor = held->second) shard_.SetFloor(group, *floor);
  }
  if (assignment.priority == 0 && assignment.founders.size() > 1)
    partition->replicas().CampaignSoon(settings.tick, settings.election_ticks);
  if (with_.stores.plain()) slot.assignment.reset();
}

// Anything but corruption may pass, such as a full disk or too many open files.
void PartitionManager::OnFailed(GroupId group, const Error& error) {
  const model::LocalReplica& assignment = *slots_.at(group).assignment;
  const std::string name = std::format("partition {}-{}", assignment.topic, assignment.ref.partition.value);
  CHRONIK_LOG(kError) << name << " cannot be opened: " << error;
  slots_.at(group).corrupt = error.code == ErrorCode::kCorrupt;
  if (error.code == ErrorCode::kNotFound) {  // its store is offline; OnStoreState tries again
    with_.events.OnFailed(group);
    return Step(group, Input::kFailed);
  }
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
  // A move to another store reopens the log. Its acknowledgements may still be on their way, so it is not judged again.
  Partition* const running = shard_.Find(group);
  if (in_doubt_.erase(group) == 0 && running != nullptr && slot.assignment &&
      slot.assignment->self == running->replicas().self())
    slot.assignment->rejoined = false;
  if (const auto log = std::move(slot.log)) return CloseLog(group, log->handle);
  with_.events.OnClosing(group);
  shard_.Find(group)->Close([this, group] {
    // This runs inside the partition, which therefore is destroyed by a task of its own.
    shard_.executor.Post([this, group] {
      const log::GroupHandle handle = shard_.Find(group)->replica().handle();
      if (!with_.stores.plain()) with_.events.OnLeadershipLost(group);
      if (!NeedsFloor(shard_.Find(group)->replica())) shard_.floors.erase(group);
      shard_.partitions.erase(group);
      --with_.metrics.held();
      --*with_.settings.groups.replicas;
      CloseLog(group, handle);
    });
  });
}

void PartitionManager::CloseLog(GroupId group, log::GroupHandle handle) {
  slots_.at(group).store->Close(shard_.id, handle, [this, group](const Status&) { Step(group, Input::kClosed); });
}

void PartitionManager::DeleteLog(GroupId group) {
  with_.stores.Delete(shard_.id, group, [this, group](const Status& destroyed) {
    if (!destroyed.ok()) CHRONIK_LOG(kWarn) << "deleting group " << group << ": " << destroyed.error();
    Step(group, Input::kDeleted);
  });
}

}  // namespace chronik::partition
