// SPDX-License-Identifier: Apache-2.0
// Life of the broker and of its partitions; what clients ask of partitions is in local_broker_data.cc, of topics in
// local_broker_topics.cc.
#include "kernel/broker/local_broker.h"

#include <algorithm>
#include <utility>

#include "kernel/base/log.h"

namespace chronik::broker {
namespace {

constexpr std::chrono::seconds kStartTimeout{60};  // of what a single node proposes to itself
constexpr std::chrono::seconds kOpenAgainAfter{10};
constexpr std::chrono::seconds kShortageMax{5};  // that a start waits out

std::string Name(const metadata::Topic& topic, PartitionId partition) {
  return topic.name + "-" + std::to_string(partition.value);
}

// Of damaged data. In a cluster an older copy would have forgotten what this node promised since.
const char* WayOut(bool clustered) {
  return clustered ? "; save what no other node has (chronikctl log dump), then empty the whole data directory: this "
                     "node joins as a new one and gets the rest from the others"
                   : "; restore the whole data directory from a backup";
}

// Who shall vote now, ascending: the present lives of the nodes that it is assigned to.
std::vector<ReplicaId> MembersOf(const metadata::Partition& partition, const metadata::MetadataImage& image) {
  std::vector<ReplicaId> members;
  for (const NodeId node : partition.replicas) members.push_back(image.MemberOf(partition, node));
  std::sort(members.begin(), members.end());
  return members;
}

}  // namespace

LocalBroker::LocalBroker(model::Settings settings, Environment environment)
    : settings_(std::move(settings)),
      environment_(std::move(environment)),
      metrics_(environment_.metrics, settings_.node_id),
      map_(shards_) {
  CHRONIK_CHECK(!environment_.shards.empty()) << "a broker needs a shard";
  for (size_t i = 0; i < environment_.shards.size(); ++i) {
    shards_.push_back(std::make_unique<partition::ShardState>(
        ShardId(static_cast<uint32_t>(i)), *environment_.shards[i], settings_.tail_cache_bytes_per_shard,
        settings_.read_bytes_per_shard, settings_.recovery_bytes_per_second / environment_.shards.size(),
        [this, i] { StartTicking(*shards_[i]); }));
    hosts_.push_back(std::make_unique<Coordinators>(*environment_.shards[i]));
    cleaners_.push_back(std::make_unique<partition::LogCleaner>(
        *shards_[i], partition::LogCleaner::Options{
                         settings_.cleaner_backoff, settings_.cleaner_memory_bytes / environment_.shards.size(),
                         [this](GroupId group) { return environment_.random_seed(group); }}));
  }
  life_ = environment_.life;
  addresses_ = settings_.peer_addresses;
  rpc_address_ = settings_.rpc_address;
  founders_ = settings_.founders;
  for (const auto& [node, address] : addresses_) known_addresses_[node] = {address};
  if (clustered()) MakeLinks();
}

LocalBroker::~LocalBroker() = default;

void LocalBroker::Start(Callback<Status> done) {
  home().executor.Post([this, done = std::move(done)]() mutable {
    started_ = std::move(done);
    if (links_) LookElsewhere();
    if (life_.generation) return BeginLife(life_);
    if (clustered()) return Enter();
    model::Life alone = life_;
    alone.generation = 0;
    alone.founders = {settings_.node_id};
    BeginLife(std::move(alone));
  });
}

// Control thread. fresh: this node took no part until now.
Result<log::OpenedGroup> LocalBroker::OpenMetadata(bool established, bool fresh) {
  const auto groups = environment_.store->ListGroups();
  if (!groups.ok()) return groups.error();
  const bool known = std::find(groups->begin(), groups->end(), kMetaGroup) != groups->end();
  if (!known && !groups->empty()) {
    return Error{ErrorCode::kCorrupt, "the log store holds " + std::to_string(groups->size()) +
                                          " partitions but no metadata group" + WayOut(clustered())};
  }
  if (known && fresh && clustered()) {  // alone, nobody relies on what it promised: RegisterSelf
    return Error{ErrorCode::kCorrupt,
                 "the log store holds a log, but identity.json, which says whose it is, was lost; restore it, or empty "
                 "the whole data directory to join as a new broker"};
  }
  if (!known && established) {
    return Error{ErrorCode::kCorrupt,
                 "identity.json says that this node had a log, and the log store is empty: its disk is missing or was "
                 "lost. Mount it; or, if it is lost, remove identity.json too, to join as a new broker"};
  }
  return environment_.store->OpenGroup(kMetaGroup, home().id, !known);
}

size_t LocalBroker::EntryBytesMax() const {
  const size_t stored = environment_.store->caps().max_entry_bytes;
  return links_ ? std::min(stored, cluster::Links::entry_bytes_max()) : stored;
}

replica::Options LocalBroker::ReplicaOptions(GroupId group, ShardId shard_id, std::vector<ReplicaId> voters,
                                             uint32_t priority) {
  replica::Options options;
  options.group = group;
  options.shard = shard_id;
  options.voters = std::move(voters);
  if (links_) options.peers = &links_->peers(shard_id);
  options.entry_bytes_max = EntryBytesMax();
  options.ticks = &shard(shard_id).ticks;
  options.recovery = &shard(shard_id).recovery;
  options.raft.self = self_;
  options.raft.priority = priority;
  options.raft.election_ticks = settings_.election_ticks;
  options.raft.heartbeat_ticks = settings_.heartbeat_ticks;
  // Three times within an election timeout.
  options.raft.idle_heartbeat_ticks =
      settings_.election_ticks / 3 / settings_.heartbeat_ticks * settings_.heartbeat_ticks;
  options.raft.max_inflight_messages = settings_.max_inflight_messages;
  // Half: the headers of small entries take up to half as much again in the frame.
  options.raft.max_append_bytes =
      static_cast<uint32_t>(std::min<size_t>(settings_.max_append_bytes, options.entry_bytes_max / 2));
  options.snapshot_retry_ticks *= settings_.heartbeat_ticks;
  options.raft.random_seed = environment_.random_seed(group);
  return options;
}

void LocalBroker::StartMetadata(log::OpenedGroup opened) {
  partition::ShardState& h = home();
  controller::MetadataEvents& events = *this;
  std::vector<ReplicaId> founders;
  for (const NodeId node : life_.founders) founders.emplace_back(node, 0);
  metadata_ = std::make_unique<controller::MetadataGroup>(
      h.executor, *environment_.store, h.cache, events, ReplicaOptions(kMetaGroup, h.id, std::move(founders)),
      std::move(opened),
      controller::MetadataGroup::CutOffAfter{settings_.snapshot_max_log_bytes,
                                             settings_.snapshot_min_interval_entries});
  if (Status started = metadata_->Start(); !started.ok()) {
    const bool damaged = started.error().code == ErrorCode::kCorrupt;
    return StartFailed(
        {started.error().code, "metadata group: " + started.error().message + (damaged ? WayOut(clustered()) : "")});
  }
  if (clustered()) Join();
}

// Again after every election; only the first one goes on to open partitions.
void LocalBroker::OnMetadataReady() {
  SettleTransfers(kMetaGroup, {settings_.node_id, static_cast<int32_t>(metadata_->soft_state().term.value)});
  Drain();
  if (clustered() || serving_ || !started_) return;
  const auto finish = [this](Result<metadata::Effect> effect) {
    if (effect.ok()) return RegisterSelf();
    StartFailed(effect.error());
  };
  if (!metadata_->image()->cluster_id().empty()) return RegisterSelf();
  ProposeMetadata(metadata::SetClusterId{environment_.random_id().ToString(), life_.founders}, kStartTimeout, finish);
}

// What is left of a group that was recovered without this node would contradict what the others know from now on.
void LocalBroker::OnMetadataFailed(const Error& error) {
  Error why{error.code, "metadata group: " + error.message};
  const bool disowned = error.code == ErrorCode::kNotLeader;
  if (disowned) why.message += WayOut(clustered());
  if (disowned && serving_) return environment_.on_fatal(why);
  StartFailed(std::move(why));
}

// It may pass, as the log store tidies up. But nobody can make room through a node that does not serve.
void LocalBroker::OnMetadataRefused(const Error& error) {
  const Instant now = home().executor.Now();
  if (!refused_since_) refused_since_ = now;
  if (!serving_ && now - *refused_since_ >= kShortageMax) StartFailed({error.code, "metadata group: " + error.message});
}

void LocalBroker::RegisterSelf() {
  const metadata::Broker* known = metadata_->image()->FindBroker(settings_.node_id);
  if (known == nullptr && metadata_->image()->broker_count() > 0) {
    const NodeId owner = metadata_->image()->Brokers().front().id;
    return StartFailed({ErrorCode::kConfig, "this data directory belongs to node " + std::to_string(owner.value) +
                                                ", not to node " + std::to_string(settings_.node_id.value) +
                                                ": set cluster.node_id or broker.data_dir right"});
  }
  if (known != nullptr && known->incarnation != life_.incarnation) {
    CHRONIK_LOG(kWarn) << "identity.json was made anew; this node is alone, and keeps the identity that its log knows";
    life_.incarnation = known->incarnation;
    Remember(life_);
  }
  if (IsRegistered()) return OpenKnownPartitions();
  ProposeMetadata(SelfRegistration(), kStartTimeout, [this](Result<metadata::Effect> effect) {
    effect.ok() ? OpenKnownPartitions() : StartFailed(effect.error());
  });
}

bool LocalBroker::IsRegistered() const {
  const metadata::Broker* known = metadata_ ? metadata_->image()->FindBroker(settings_.node_id) : nullptr;
  const metadata::RegisterBroker self = SelfRegistration();
  return known != nullptr && *known == metadata::Broker{self.node, self.incarnation, *self.generation, self.host,
                                                        self.port, self.rack,        self.rpc_address, known->leaving};
}

void LocalBroker::OpenKnownPartitions() {
  serving_ = true;
  founding_with_.clear();
  if (!life_.established) {
    life_.established = true;
    Remember(life_);
  }
  const metadata::ImagePtr image = metadata_->image();
  Publish(image);
  LearnLives(*image);
  std::vector<ToOpen> partitions;
  std::set<GroupId> groups;
  image->ForEachTopic([&](const metadata::TopicPtr& topic) {
    WarnIfNeverCompacted(*topic);
    for (ToOpen& p : LocalPartitions(*topic, 0)) partitions.push_back(std::move(p));
  });
  // In a cluster the others may be down: clients are served what can be served.
  for (const ToOpen& p : partitions) {
    if (!clustered()) groups.insert(p.ref.group);
  }
  WaitReady(std::move(groups), std::nullopt, [this](Status status) {
    if (auto done = std::exchange(started_, nullptr)) done(std::move(status));
  });
  OpenPartitions(std::move(partitions));
  for (const auto& s : shards_) {
    s->executor.Post([this, &state = *s] {
      RetainLater(state);
      cleaners_[state.id.value]->Start();
    });
  }
  Drain();
  // A topic was deleted, or a partition has moved away, and the process ended before its data was.
  environment_.control->Post([this, image] {
    auto on_disk = environment_.store->ListGroups();
    if (!on_disk.ok()) return;
    for (const GroupId group : *on_disk) {
      if (group == kMetaGroup) continue;
      const auto member = image->FindGroup(group);
      if (member && IsHeld(*image->FindTopic(member->topic), static_cast<size_t>(member->partition.value))) continue;
      if (!member && !image->IsDeleted(group)) {
        CHRONIK_LOG(kWarn) << "the log store holds group " << group
                           << ", which the metadata does not know; it is left alone";
        continue;
      }
      const Status destroyed = environment_.store->DestroyGroup(group);
      if (!destroyed.ok()) CHRONIK_LOG(kWarn) << "deleting group " << group << ": " << destroyed.error();
    }
  });
}

void LocalBroker::OnImage(const metadata::ImagePtr& image, const metadata::Effect* effect) {
  if (links_ && !image->cluster_id().empty()) links_->SetClusterId(image->cluster_id());
  if (!serving_) return;
  const metadata::ImagePtr before = home().image;
  Publish(image);
  if (effect != nullptr) {
    CarryOut(*effect);
  } else {
    Reconcile(*before, *image);
  }
}

void LocalBroker::Publish(const metadata::ImagePtr& image) {
  for (const auto& s : shards_) {
    if (s.get() == &home()) {
      s->image = image;
    } else {
      s->executor.Post([&state = *s, image] { state.image = image; });
    }
  }
}

void LocalBroker::CarryOut(const metadata::Effect& effect) {
  if (const auto* registered = std::get_if<metadata::BrokerRegistered>(&effect)) {
    OnBroker(registered->node);
    if (registered->another_life) AlignPartitions(*metadata_->image());
    home().executor.Post([this] {
      if (!metadata_) return;
      metadata_->AlignMembers();
    });
  } else if (const auto* moved = std::get_if<metadata::PartitionsReassigned>(&effect)) {
    ChangeHoldings(*moved->before, *moved->topic);
  } else if (const auto* retired = std::get_if<metadata::BrokerRetired>(&effect)) {
    OnRetired(retired->node, retired->generation);
  } else if (std::holds_alternative<metadata::BrokerLeaving>(effect)) {
    Drain();
  } else if (const auto* created = std::get_if<metadata::TopicCreated>(&effect)) {
    CHRONIK_LOG(kInfo) << "topic '" << created->topic->name << "' created with " << created->topic->partitions.size()
                       << " partitions, id " << created->topic->id.ToString();
    WarnIfNeverCompacted(*created->topic);
    OpenPartitions(LocalPartitions(*created->topic, 0));
  } else if (const auto* added = std::get_if<metadata::PartitionsAdded>(&effect)) {
    OpenPartitions(LocalPartitions(*added->topic, static_cast<size_t>(added->first.value)));
  } else if (const auto* changed = std::get_if<metadata::TopicConfigsChanged>(&effect)) {
    WarnIfNeverCompacted(*changed->topic);
    Align(LocalPartitions(*changed->topic, 0));
  } else if (const auto* deleted = std::get_if<metadata::TopicDeleted>(&effect)) {
    CHRONIK_LOG(kInfo) << "topic '" << deleted->topic->name << "' deleted";
    EndPartitions(*deleted->topic);
  }
}

std::vector<LocalBroker::ToOpen> LocalBroker::LocalPartitions(const metadata::Topic& topic, size_t first,
                                                              const metadata::Topic* before) const {
  const metadata::TopicSettings topic_settings = SettingsOf(topic);
  std::vector<ToOpen> out;
  for (size_t i = first; i < topic.partitions.size(); ++i) {
    const metadata::Partition& p = topic.partitions[i];
    if (before != nullptr && i < before->partitions.size() && before->partitions[i] == p) continue;
    const std::vector<NodeId> holders = p.Holders();
    const auto self = std::find(holders.begin(), holders.end(), settings_.node_id);
    if (self == holders.end()) continue;
    out.push_back({{topic.id, PartitionId(static_cast<int32_t>(i)), p.group},
                   topic.name,
                   topic_settings,
                   ReplicaId(self_.node(), self_.generation() + p.DeparturesOf(self_.node())),
                   p.IsFounder(self_) ? p.founders : std::vector<ReplicaId>{},
                   MembersOf(p, *metadata_->image()),
                   p.moving() ? std::optional(p.moves) : std::nullopt,
                   static_cast<uint32_t>(self - holders.begin())});
    out.back().settings.min_insync_replicas = MinInSync(p, topic_settings);
  }
  return out;
}

void LocalBroker::OpenPartitions(std::vector<ToOpen> partitions) {
  // What is still being dropped, as it moved away, is opened when that is done.
  std::erase_if(partitions, [this](const ToOpen& p) { return dropping_.contains(p.ref.group); });
  if (partitions.empty() || stopping_) return;
  environment_.control->Post([this, partitions = std::move(partitions)]() mutable {
    for (ToOpen& partition : partitions) {
      partition::ShardState& target = map_.of(partition.ref.group);
      auto opened = environment_.store->OpenGroup(partition.ref.group, target.id, true);
      if (!opened.ok()) {
        home().executor.Post([this, group = partition.ref.group, error = opened.error()] { OpenFailed(group, error); });
        continue;
      }
      target.executor.Post([this, &target, partition = std::move(partition), opened = *std::move(opened)]() mutable {
        OpenOn(target, partition, std::move(opened));
      });
    }
  });
}

void LocalBroker::OpenOn(partition::ShardState& target, const ToOpen& to_open, log::OpenedGroup opened) {
  const GroupId group = to_open.ref.group;
  partition::PartitionEvents& events = *this;
  replica::Options options = ReplicaOptions(group, target.id, to_open.founders, to_open.priority);
  options.raft.self = to_open.self;
  // The partition's WriteQueue makes producers wait, where Raft would refuse.
  options.raft.max_uncommitted_bytes = UINT64_MAX;
  auto partition = std::make_unique<partition::Partition>(
      target.executor, *environment_.store, target.cache, events, metrics_, target.refused, to_open.ref, to_open.topic,
      to_open.settings, std::move(options),
      replica::InSyncReplicas::Limits{settings_.replica_lag_max, settings_.replica_lag_max_entries}, std::move(opened));
  partition::Partition* const started = partition.get();
  started->SetMembers(to_open.members, to_open.move);
  if (to_open.topic == coordinator::kOffsetsTopic) {
    On(target).group_hosts[group] =
        std::make_shared<coordinator::GroupHost>(target.executor, target.image, *started, settings_.groups,
                                                 environment_.random_seed(group), MetadataConfirmerFor(target));
  }
  if (to_open.topic == coordinator::kTransactionsTopic) {
    coordinator::TxnHostServices& services = *this;
    On(target).txn_hosts[group] =
        std::make_shared<coordinator::TxnHost>(target.id, target.executor, services, *started, settings_.transactions);
  }
  if (settings_.fetch_from_followers) started->ServeFollowerReads();
  started->AskAboutTransactions(target.id, *coordinators_);
  target.partitions[group] = std::move(partition);
  if (Status status = started->Start(); !status.ok()) {
    StopGroupHost(target, group);
    environment_.control->Post([this, group, handle = started->handle(), error = status.error()] {
      environment_.store->CloseGroup(handle);
      home().executor.Post([this, group, error] { OpenFailed(group, error); });
    });
    target.partitions.erase(group);
    return;
  }
  ++metrics_.held();
  home().executor.Post([this, group] { unopened_.erase(group); });
  if (to_open.priority == 0 && to_open.founders.size() > 1)
    started->CampaignSoon(settings_.tick, settings_.election_ticks);
}

// As the metadata has it now.
void LocalBroker::Reopen(GroupId group) {
  if (!metadata_ || stopping_) return;
  const metadata::ImagePtr& image = metadata_->image();
  const auto member = image->FindGroup(group);
  if (!member) return;
  std::vector<ToOpen> partitions =
      LocalPartitions(*image->FindTopic(member->topic), static_cast<size_t>(member->partition.value));
  std::erase_if(partitions, [group](const ToOpen& p) { return p.ref.group != group; });
  OpenPartitions(std::move(partitions));
}

// Tried again, as what prevents it may pass: a full disk, too many open files.
void LocalBroker::OpenFailed(GroupId group, const Error& error) {
  if (!metadata_ || stopping_) return;
  const uint64_t failure = unopened_[group] = ++opens_;
  if (error.code != ErrorCode::kCorrupt) {
    home().executor.Schedule(kOpenAgainAfter, [this, group, failure] {
      const auto failed = unopened_.find(group);
      if (failed != unopened_.end() && failed->second == failure) Reopen(group);
    });
  }
  std::string name = "group " + std::to_string(group.value);
  if (const auto member = metadata_->image()->FindGroup(group)) {
    if (const auto topic = metadata_->image()->FindTopic(member->topic))
      name = "partition " + Name(*topic, member->partition);
  }
  CHRONIK_LOG(kError) << name << " cannot be opened: " << error;
  // A node that starts serves the others all the same.
  const bool others_wait = started_ && error.code == ErrorCode::kCorrupt;
  GroupSettled(group, others_wait ? Status() : Error{error.code, name + ": " + error.message});
}

void LocalBroker::OnReady(const model::PartitionRef& partition) {
  partition::ShardState& here = map_.of(partition.group);
  if (const auto host = On(here).group_hosts.find(partition.group); host != On(here).group_hosts.end())
    host->second->OnReady();
  if (const auto host = On(here).txn_hosts.find(partition.group); host != On(here).txn_hosts.end())
    host->second->OnReady();
  home().executor.Post([this, group = partition.group] {
    if (IsDeleted(group)) return;
    ready_.insert(group);
    GroupSettled(group, {});
  });
}

// Ready, or failed for good: whoever waits for it hears.
void LocalBroker::GroupSettled(GroupId group, const Status& status) {
  for (auto at = waits_.begin(); at != waits_.end();) {
    const auto wait = at++;
    if (wait->missing.erase(group) == 0) continue;
    if (status.ok() && !wait->missing.empty()) continue;
    if (wait->timer != 0) home().executor.Cancel(wait->timer);
    auto done = std::move(wait->done);
    waits_.erase(wait);
    done(status);
  }
}

void LocalBroker::WaitReady(std::set<GroupId> groups, std::optional<Duration> timeout, Callback<Status> done) {
  std::erase_if(groups, [this](GroupId group) { return ready_.contains(group); });
  if (groups.empty()) return done({});
  const auto wait = waits_.insert(waits_.end(), {std::move(groups), std::move(done)});
  if (!timeout) return;
  wait->timer = home().executor.Schedule(*timeout, [this, wait] {
    auto expired = std::move(wait->done);
    waits_.erase(wait);
    expired(Error{ErrorCode::kTimedOut, "the partitions have no leader yet"});
  });
}

void LocalBroker::EndPartitions(const metadata::Topic& topic) {
  for (const metadata::Partition& p : topic.partitions) {
    const GroupId group = p.group;
    ready_.erase(group);
    GroupSettled(group, {});  // nobody waits any longer
    for (const auto& s : shards_)
      s->executor.Post([&state = *s, group] {
        state.leaders.erase(group);
        state.in_sync.erase(group);
      });
    DropReplica(group);
  }
  ForgetOffsetsOf(topic);
}

// With its data. The metadata has committed that.
void LocalBroker::DropReplica(GroupId group) {
  led_.erase(group);
  announced_.erase(group);
  metrics_.led() = static_cast<int64_t>(led_.size());
  if (stopping_ || !dropping_.insert(group).second) return;
  partition::ShardState& target = map_.of(group);
  // Opening goes through the control thread to the shard; going the same way, ending cannot overtake it.
  environment_.control->Post([this, &target, group] {
    target.executor.Post([this, &target, group] {
      partition::Partition* const partition = target.Find(group);
      if (partition == nullptr) return Destroy(group, nullptr);  // it could not be opened
      if (partition->replica().closing()) return;                // the broker stops
      StopGroupHost(target, group);
      partition->Close([this, &target, group] {
        const log::GroupHandle handle = target.Find(group)->handle();
        target.partitions.erase(group);
        --metrics_.held();
        Destroy(group, handle);
      });
    });
  });
}

void LocalBroker::RetainLater(partition::ShardState& target) {
  target.retain_timer = target.executor.Schedule(settings_.retention_check_interval, [this, &target] {
    for (const auto& [group, partition] : target.partitions) partition->Retain();
    RetainLater(target);
  });
}

void LocalBroker::StartTicking(partition::ShardState& target) {
  if (target.tick_timer == 0)
    target.tick_timer = target.executor.Schedule(settings_.tick, [this, &target] { Tick(target); });
}

// One tick source a shard. It rests while no group needs ticks.
void LocalBroker::Tick(partition::ShardState& target) {
  target.tick_timer = 0;
  if (target.ticks.Advance()) StartTicking(target);
}

void LocalBroker::CloseShard(partition::ShardState& target, Task done) {
  target.executor.Post([this, &target, done = std::move(done)]() mutable {
    cleaners_[target.id.value]->Stop();
    if (&target == &home()) EndProposals();
    CloseAll(target, std::move(done));
  });
}

// Those that are being dropped end by themselves.
void LocalBroker::CloseAll(partition::ShardState& target, Task done) {
  const bool dropping = std::any_of(target.partitions.begin(), target.partitions.end(),
                                    [](const auto& p) { return p.second->replica().closing(); });
  if (dropping) {
    target.executor.Schedule(settings_.tick,
                             [this, &target, done = std::move(done)]() mutable { CloseAll(target, std::move(done)); });
    return;
  }
  for (const auto& [group, host] : On(target).group_hosts) host->Stop();
  On(target).group_hosts.clear();
  StopTxnHosts(target);
  auto closed = std::make_shared<std::pair<size_t, Task>>(target.partitions.size() + 1, std::move(done));
  const auto one = [closed] {
    if (--closed->first == 0) closed->second();
  };
  for (const auto& [group, partition] : target.partitions) partition->Close(one);
  if (&target == &home() && metadata_) {
    metadata_->Close(one);
  } else {
    one();
  }
}

void LocalBroker::Stop(Task done) {
  home().executor.Post([this, done = std::move(done)]() mutable {
    stopping_ = true;
    // The way that opening goes, which ending must not overtake.
    environment_.control->Post([this, done = std::move(done)]() mutable { CloseShards(std::move(done)); });
  });
}

void LocalBroker::CloseShards(Task done) {
  auto left = std::make_shared<std::atomic<size_t>>(shards_.size());
  auto finished = std::make_shared<Task>(std::move(done));
  for (const auto& s : shards_) {
    CloseShard(*s, [this, &state = *s, left, finished] {
      // On the shard's thread, inside the last partition's completion: destroy them in a task of their own.
      state.executor.Post([this, &state, left, finished] {
        for (Executor::TimerId* timer : {&state.produce_timer, &state.tick_timer, &state.retain_timer}) {
          if (*timer != 0) state.executor.Cancel(std::exchange(*timer, 0));
        }
        std::vector<log::GroupHandle> handles;
        handles.reserve(state.partitions.size());
        for (const auto& [group, partition] : state.partitions) handles.push_back(partition->handle());
        state.partitions.clear();
        if (&state == &home() && metadata_) {
          handles.push_back(metadata_->handle());
          metadata_.reset();
        }
        environment_.control->Post([this, handles = std::move(handles), left, finished] {
          for (const log::GroupHandle handle : handles) environment_.store->CloseGroup(handle);
          if (left->fetch_sub(1) != 1) return;
          ended_ = std::move(*finished);
          EndOnceDestroyed();
        });
      });
    });
  }
}

}  // namespace chronik::broker
