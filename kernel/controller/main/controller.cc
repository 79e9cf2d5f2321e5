// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/main/controller.h"

#include <algorithm>
#include <format>
#include <utility>

#include "kernel/base/activity.h"
#include "kernel/base/log.h"
#include "kernel/base/mutation.h"
#include "kernel/metadata/storage_class.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kAddressUpdateTimeout{10};

cluster::Links::Options LinkOptions(const model::Settings& settings, const Environment& environment,
                                    partition::ShardMap shards, partition::RaftMetrics& metrics) {
  cluster::Links::Options options;
  options.self = settings.node_id;
  options.shards = environment.shards;
  options.shard_of = [shards](GroupId group) { return shards.of(group).id; };
  options.backlog_bytes_max = settings.peer_backlog_bytes;
  options.hello.incarnation = environment.life.incarnation;
  options.hello.generation = environment.life.generation;
  options.hello.cluster_id = environment.life.cluster_id;
  options.hello.cluster_version = environment.life.cluster_version;
  options.hello.highest_cluster_version = settings.highest_cluster_version;
  options.hello.rpc_address = settings.rpc_address;
  options.hello.software = environment.software;
  options.on_dropped = [&metrics](cluster::Lane lane, ErrorCode error) { metrics.OnDropped(lane, error); };
  return options;
}

bool ChangesBrokers(const metadata::Effect* effect) {
  return effect == nullptr || std::holds_alternative<metadata::BrokerRegistered>(*effect) ||
         std::holds_alternative<metadata::BrokerLeaving>(*effect) ||
         std::holds_alternative<metadata::BrokerRetired>(*effect) ||
         std::holds_alternative<metadata::DatacentersChanged>(*effect);
}

std::vector<stores::StoreOptions> StoresOf(const model::Settings& settings, const Environment& environment) {
  std::vector<stores::StoreOptions> all = environment.other_stores;
  all.insert(all.begin(), {metadata::kDefaultStorageClass, metadata::kDefaultStorageClass, environment.store_plugin,
                           settings.log_dir, environment.store, environment.control, settings.disk_space});
  return all;
}

size_t EntryBytesMax(const model::Settings& settings, const log::LogStore& store) {
  const size_t stored = store.caps().max_entry_bytes;
  return settings.clustered() ? std::min(stored, cluster::Links::entry_bytes_max()) : stored;
}

// The topics that a failback has left behind, with their former names.
std::vector<metadata::TopicPtr> RenamedTopics(const metadata::MetadataImage& before,
                                              const metadata::MetadataImage& after, const metadata::Effect* effect) {
  std::vector<metadata::TopicPtr> renamed;
  const auto compare = [&](const metadata::TopicPtr& topic) {
    const metadata::TopicPtr old = before.FindTopic(topic->name);
    if (old && old->id != topic->id && after.FindTopic(old->id)) renamed.push_back(old);
  };
  if (effect == nullptr) after.ForEachTopic(compare);
  if (const auto* const created = std::get_if<metadata::TopicCreated>(effect)) compare(created->topic);
  return renamed;
}

}  // namespace

Controller::Controller(const model::Settings& settings, Environment& environment, partition::ShardMap shards,
                       const partition::PartitionManagers& managers, partition::RaftMetrics& metrics,
                       replica::RecoveryLimits& recovery_limits, sink::ArchiveMonitor& archive_monitor)
    : managers_(managers),
      links_(LinkOptions(settings, environment, shards, metrics), *this),
      calls_(*environment.shards.front(), links_, environment.random_seed(kMetaGroup)),
      context_{.settings = settings,
               .environment = environment,
               .executor = *environment.shards.front(),
               .shards = shards,
               .links = links_,
               .calls = calls_,
               .archive_monitor = archive_monitor,
               .topic_defaults = {settings, EntryBytesMax(settings, *environment.store)},
               .states = std::vector(shards.size(), ClusterState{settings.node_id}),
               .stores = {StoresOf(settings, environment), environment.shards, settings.balancer.disk_high_percent}},
      statuses_(context_, managers, store_monitor_, recovery_limits.windows()),
      throttles_(context_, metadata_, usages_, recovery_limits),
      leaders_(context_, guard_, log_, metrics),
      reporter_(context_, {identity_, metadata_, peers_, guard_, membership_, statuses_, decommissioner_, upgrades_,
                           self_tests_, usages_, managers}) {
  CHRONIK_CHECK(settings.founders.empty() || std::ranges::count(settings.founders, settings.node_id) == 1)
      << "a founder's list has to name it";
  if (environment.sink != nullptr) {
    archiver_ = std::make_shared<MetadataArchiver>(context_, metadata_);
    lease_ =
        std::make_shared<LeaseKeeper>(context_, identity_, metadata_, statuses_, [this](const archive::Access& access) {
          reconciler_.EnableArchive(metadata_.image()->cluster_id(), access);
          archiver_->SetAccess(access);
        });
  }
  calls_.Observe([&metrics](cluster::Method method, Duration took, const std::optional<Error>& error) {
    metrics.OnCall(method, took, error);
  });
}

// --- starting and stopping

void Controller::Start(Callback<Status> done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  startup_.Begin(std::move(done));
  peers_.Start();
  leaders_.Start();
  statuses_.Start(stores_);
  stamps_.Start();
  floors_.Start();
  membership_.Start([this](const Result<std::vector<GroupId>>& stored_groups) {
    if (!stored_groups.ok()) return startup_.Finish(stored_groups.error());
    // The only voter of the metadata can register without a single message.
    stamps_.WhenAdmitted([this, groups = *stored_groups] { Serve(groups); });
  });
}

void Controller::Serve(const std::vector<GroupId>& stored_groups) {
  if (!startup_.pending()) return;  // the start has failed meanwhile
  context_.phase = Phase::kServing;
  const metadata::ImagePtr image = metadata_.image();
  floors_.HoldPartitions(*image);
  stores_.Start(stored_groups);
  reconciler_.Start(*image, stored_groups);
  OnImage(image, nullptr);
  statuses_.OnServing();
  usages_.Start(stores_);
  pulses_.Start();
  returner_.Start();
  nodes_.Start();
  log_.Start();
  copy_check_.Start();
  for (ClusterEvents* const listener : context_.listeners) listener->OnServing();
  // A node of a cluster serves what it can, because other nodes may be down. A standalone node waits for everything.
  if (context_.settings.clustered()) return startup_.AwaitRegistrations();
  std::set<GroupId> groups;
  image->ForEachTopic([&](const metadata::TopicPtr& topic) {
    for (const metadata::Partition& partition : topic->partitions) {
      // A replica that has lost its store may need an operator.
      if (planner::IsHeldBy(partition, context_.self()) && partition.DeparturesOf(context_.self()) == 0)
        groups.insert(partition.group);
    }
  });
  leaders_.AwaitStartup(std::move(groups), [this](Status status) {
    status.ok() ? startup_.AwaitRegistrations() : startup_.Finish(std::move(status));
  });
}

void Controller::Stop(Task done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  context_.phase = Phase::kStopping;
  startup_.Stop();
  peers_.Stop();
  guard_.Stop();
  leaders_.Stop();
  statuses_.Stop();
  stamps_.Stop();
  floors_.Stop();
  usages_.Stop();
  stores_.Stop();
  pulses_.Stop();
  returner_.Stop();
  nodes_.Stop();
  throttles_.Stop();
  clients_.Stop();
  log_.Stop();
  copy_check_.Stop();
  if (archiver_) archiver_->Stop();
  if (lease_) lease_->Stop();
  decommissioner_.Stop();
  membership_.Stop([this, done = std::move(done)]() mutable { metadata_.Close(std::move(done)); });
}

void Controller::TakeOverArchive(Callback<Status> done) {
  if (!context_.serving()) return done(ShuttingDown());
  if (!lease_) return done(Error{ErrorCode::kInvalidArgument, "this broker has no plugins.snapshot_sink.plugin"});
  lease_->TakeOver(std::move(done));
}

// --- requests from the shards

void Controller::CatchUpWithMetadata(ShardId here, Callback<Status> done) {
  CallFrom(here, std::move(done), [this](auto answer) { metadata_.CatchUp(std::move(answer)); });
}

void Controller::AllocateProducerId(ShardId here, Callback<Result<model::NewProducerId>> done) {
  CallFrom(here, std::move(done), [this](auto answer) { producer_ids_.Allocate(std::move(answer)); });
}

// --- events of the metadata group

// The stored version makes an older release refuse the data directory before it opens the log store.
void Controller::RememberCluster(const metadata::MetadataImage& image) {
  const model::Life& known = identity_.life();
  const bool newer = image.cluster_version() > known.cluster_version;
  if (image.cluster_id().empty() || (image.cluster_id() == known.cluster_id && !newer)) return;
  model::Life life = known;
  life.cluster_id = image.cluster_id();
  if (newer) {
    life.cluster_version = image.cluster_version();
    CHRONIK_LOG(kInfo) << "the cluster runs cluster version " << life.cluster_version;
  }
  identity_.Update(std::move(life));
}

void Controller::OnImage(const metadata::ImagePtr& image, const metadata::Effect* effect) {
  RememberCluster(*image);
  guard_.OnImage(image);
  // Also before the node serves: it may already admit others, and a group of one has no ticks that would do this later.
  const bool early = !context_.serving() || effect == nullptr;
  if (ChangesBrokers(effect) && !(early && CHRONIK_MUTANT(early_joiner_is_not_added))) metadata_.AlignMembers();
  if (!context_.serving()) {
    if (ChangesBrokers(effect)) peers_.OnStoredImage(*image);
    return;
  }
  if (lease_) lease_->Wake();  // before any replica opens
  const metadata::ImagePtr before = context_.state().image;
  for (const metadata::TopicPtr& topic : reconciler_.OnImage(image, effect)) {
    leaders_.OnTopicDeleted(*topic);
    on_topic_deleted_(*topic);
    if (archiver_) archiver_->OnTopicDeleted();
  }
  // Groups commit by a topic's name, which a failback gives to another topic.
  for (const metadata::TopicPtr& topic : RenamedTopics(*before, *image, effect)) on_topic_deleted_(*topic);
  if (archiver_ && image->kept_topics().size() < before->kept_topics().size()) archiver_->OnTopicDeleted();
  if (archiver_) archiver_->Wake();
  peers_.OnImage(*before, *image);
  decommissioner_.OnImage(*before, *image);
  stores_.OnImage();
  for (ClusterEvents* const listener : context_.listeners) listener->OnImage(*image, effect);
  throttles_.OnImage(effect);
  if (image->stretched()) {
    context_.executor.Post([this] {
      if (context_.serving()) producer_ids_.KeepBlockAhead();
    });
  }
  clients_.OnImage(*image);
  startup_.OnImage();
  const metadata::Broker* const registered = image->FindBroker(context_.self());
  if (registered == nullptr || registered->incarnation == identity_.life().incarnation) return;
  context_.environment.on_fatal(
      {ErrorCode::kReplacedBroker, std::format("another data directory has taken the place of this one as node {}; "
                                               "what this one holds is not used any more",
                                               context_.self().value)});
}

void Controller::OnMetadataReady() {
  const auto epoch = static_cast<int32_t>(metadata_.raft() != nullptr ? metadata_.raft()->soft_state().term.value : 0);
  leaders_.waiters().OnElected(kMetaGroup, {context_.self(), epoch});
  decommissioner_.Drain();
  if (archiver_) archiver_->Wake();
  membership_.OnMetadataReady();
}

// kNotLeader: the group was recovered without this node, whose copy would contradict the others' from now on.
void Controller::OnMetadataFailed(const Error& error) {
  const bool diverged = error.code == ErrorCode::kNotLeader;
  const std::string advice = diverged ? AdviceOnDamage(context_.settings.clustered()) : "";
  const Error failure{error.code, "metadata group: " + error.message + advice};
  if (diverged && context_.serving()) return context_.environment.on_fatal(failure);
  startup_.Finish(failure);
}

// --- events of discovery and of the transport

void Controller::OnDiscovered(const cluster::Discovered& found) {
  using Origin = cluster::Discovered::Origin;
  CHRONIK_CHECK_THREAD(context_.executor);
  membership_.OnDiscovered(found);
  peers_.OnDiscovered(found);
  const auto own = found.nodes.find(context_.self());
  const bool confirmed = found.origin == Origin::kFresh || found.origin == Origin::kCached;
  if (!confirmed || own == found.nodes.end() || own->second == identity_.rpc_address()) return;
  identity_.SetRpcAddress(own->second);
  if (!context_.serving()) return;  // it is about to register anyway
  metadata_.Propose(identity_.registration(), kAddressUpdateTimeout, [](const Result<metadata::Effect>& effect) {
    if (!effect.ok())
      CHRONIK_LOG(kWarn) << "the other nodes were not told of this one's new address: " << effect.error();
  });
}

// On the shard of the messages' groups.
void Controller::OnMessages(ShardId shard, std::vector<cluster::GroupMessage> messages) {
  CHRONIK_CHECK_THREAD(context_.shards.at(shard).executor);
  NameActivity("raft");
  for (cluster::GroupMessage& message : messages) {
    const ReplicaId from = message.message.from;
    if (state(shard).foreign.contains(from.node())) continue;
    if (message.group == kMetaGroup) {
      if (metadata_.group() != nullptr && guard_.Admits(from)) metadata_.group()->Receive(std::move(message.message));
    } else {
      managers_[shard.value]->Receive(message.group, std::move(message.message));
    }
  }
}

void Controller::OnFrame(NodeId from, cluster::FrameKind kind, Bytes frame) {
  CHRONIK_CHECK_THREAD(context_.executor);
  if (context_.state().foreign.contains(from)) return guard_.OnForeignFrame(from);
  calls_.OnFrame(from, kind, frame);
}

void Controller::OnHello(NodeId peer, const cluster::Hello& hello) {
  CHRONIK_CHECK_THREAD(context_.executor);
  guard_.OnHello(peer, hello);
  peers_.OnHello(peer, hello);
  // The peer refuses this node, which would therefore never learn of the version from the metadata.
  const Status supported = metadata::CheckSupported(hello.cluster_version, context_.settings.highest_cluster_version);
  if (!supported.ok() && hello.cluster_id == identity_.life().cluster_id)
    context_.environment.on_fatal(supported.error());
}

void Controller::OnOtherCluster(NodeId peer, const cluster::Hello& hello) {
  CHRONIK_CHECK_THREAD(context_.executor);
  guard_.OnRefused(peer, hello);
}

void Controller::OnIdentified(NodeId peer) {
  if (context_.state().foreign.contains(peer)) return SetConnected(peer, false, "it belongs to another cluster");
  membership_.OnPeer(peer, true);
}

// A node says that it is not ready before it shuts down. It then leaves the ISRs without their usual patience.
void Controller::NoteShutdown(NodeId peer, bool up) {
  const model::NodeStatus* const status = statuses_.StatusOf(peer);
  if (!up && (status == nullptr || status->ready)) return;
  for (const auto& shard : context_.shards)
    shard->executor.Post([&nodes = shard->live_nodes, peer, up] { nodes.SetShutDown(peer, !up); });
}

void Controller::SetConnected(NodeId peer, bool up, const std::string& why) {
  NoteShutdown(peer, up);
  if (!up && context_.state().connected.contains(peer)) {
    for (ClusterEvents* const listener : context_.listeners) listener->OnPeerDown(peer);
  }
  peers_.OnPeer(peer, up, why);
  if (!up) calls_.OnPeerDown(peer);
  leaders_.OnPeer(peer, up);
  statuses_.OnPeer(peer, up);
  stamps_.OnPeer(peer, up);
  if (up) floors_.OnPeerUp(peer);
  usages_.OnPeer(peer, up);
  membership_.OnPeer(peer, up);
}

void Controller::OnPeer(NodeId peer, bool up, bool process_gone, const std::string& why) {
  CHRONIK_CHECK_THREAD(context_.executor);
  guard_.OnPeer(peer, up);
  if (up && context_.state().foreign.contains(peer)) return;
  SetConnected(peer, up, why);
  // A peer that is merely silent may only be slow, so elections then wait for their timeout.
  if (up || !process_gone) return;
  if (MetadataGroup* const group = metadata_.group()) group->PeerLost(peer);
  for (const auto& shard : context_.shards) {
    shard->executor.Post([&partitions = shard->partitions, peer] {
      for (const auto& [group, partition] : partitions) partition->replica().PeerLost(peer);
    });
  }
}

}  // namespace chronik::controller
