// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/membership/membership.h"

#include <algorithm>
#include <format>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/cluster/rpc.h"
#include "kernel/metadata/cluster_id.h"

namespace chronik::controller {
namespace {

using membership::Bootstrap;
using membership::ListOf;

constexpr std::chrono::seconds kWaitingReportInterval{5};

std::vector<NodeId> NodesIn(const cluster::Discovered& found) {
  std::vector<NodeId> nodes;
  for (const auto& [node, address] : found.nodes) nodes.push_back(node);
  return nodes;
}

// Stamps and the sink's epoch belong to the data directory, whatever its membership. Peers may already know the stamps,
// and would take the directory for an old copy without them.
model::Life WithProgressOf(const model::Life& current, model::Life next) {
  next.incarnation = current.incarnation;
  next.stamps = current.stamps;
  next.sink_epoch = current.sink_epoch;
  return next;
}

}  // namespace

Membership::Membership(Context& context, NodeIdentity& identity, MetadataClient& metadata, const ClusterGuard& guard)
    : context_(context),
      identity_(identity),
      metadata_(metadata),
      guard_(guard),
      founders_(context.settings.founders),
      tick_timer_(context.executor),
      report_timer_(context.executor) {
  cluster::Serve<model::JoinRequest, model::JoinResponse>(context.calls, cluster::Method::kJoin,
                                                          std::bind_front(&Membership::OnJoinRequest, this));
}

void Membership::Start(Joined done) {
  joined_ = std::move(done);
  if (context_.settings.clustered()) ReportWaiting();
  identity_.life().generation ? OpenLog(false, false) : BeginBootstrap();
}

void Membership::BeginBootstrap() {
  const bool standalone = !context_.settings.clustered();
  if (identity_.life().established) founders_.clear();  // `cluster rejoin --keep-logs`: it has a cluster
  bootstrap_.emplace(Bootstrap::Options{.self = context_.self(),
                                        .incarnation = identity_.life().incarnation,
                                        .founders = standalone ? std::vector{context_.self()} : founders_,
                                        .standalone = standalone,
                                        .grace = context_.settings.bootstrap_grace,
                                        .timeout = context_.settings.join_timeout},
                     context_.executor.Now());
  for (const NodeId peer : context_.state().connected) OnPeer(peer, true);
  Tick();
}

void Membership::Stop(Task done) {
  joined_ = nullptr;
  bootstrap_.reset();
  tick_timer_.Cancel();
  report_timer_.Cancel();
  // This takes the same way as OpenLog, and so arrives after it.
  context_.environment.control->Post(
      [this, done = std::move(done)]() mutable { context_.executor.Post(std::move(done)); });
}

// The founders are fixed by the first complete report: peers rely on the list that this node tells them, and a second
// list could found a second cluster.
void Membership::OnDiscovered(const cluster::Discovered& found) {
  discovered_ = found;
  if (identity_.life().generation || identity_.life().established || !founders_.empty()) return;
  if (found.origin != cluster::Discovered::Origin::kFresh || found.ambiguous) return;
  if (found.nodes.size() != context_.settings.founders_to_discover || !found.nodes.contains(context_.self())) return;
  founders_ = NodesIn(found);
  CHRONIK_LOG(kInfo) << "discovery names " << founders_.size()
                     << " nodes, as many as found a cluster: " << ListOf(founders_);
  Step(Bootstrap::FoundersDiscovered{founders_});
}

void Membership::OnPeer(NodeId peer, bool up) {
  up ? Step(Bootstrap::PeerUp{guard_.IdentityOf(peer)}) : Step(Bootstrap::PeerDown{peer});
}

void Membership::Tick() {
  tick_timer_.Start(Bootstrap::kTickInterval, [this] { Tick(); });
  Step(Bootstrap::Tick{});
}

void Membership::Step(const Bootstrap::Input& input) {
  if (!bootstrap_) return;
  Bootstrap::Output output;
  bootstrap_->Step(input, context_.executor.Now(), output);
  for (const std::string& warning : output.warnings) CHRONIK_LOG(kWarn) << warning;
  for (const NodeId peer : output.ask) Ask(peer);
  if (output.decided) return OnDecided(*std::move(output.decided), output.campaign);
  if (output.refused) return Finish(Error{output.refused->code, "joining the cluster: " + output.refused->message});
  if (!output.timed_out) return;
  Finish(Error{ErrorCode::kTimedOut, "joining the cluster: " + WhyTimedOut() + bootstrap_->Objections()});
}

void Membership::Ask(NodeId peer) {
  // An empty node has no broker.migrate to show, so it must not raise the version of a cluster that runs.
  if (guard_.RunsOldVersion(peer)) {
    const Error why{
        ErrorCode::kUnsupportedVersion,
        "its cluster version is too old; run this node with 0.5.0 until `chronikctl cluster upgrade finalize`"};
    return context_.executor.Post([this, peer, why] { Step(Bootstrap::Responded{peer, why}); });
  }
  const metadata::RegisterBroker self = identity_.registration();
  cluster::Call<model::JoinResponse>(
      context_.calls, peer, cluster::Method::kJoin,
      model::JoinRequest{self.incarnation, self.host, self.port, self.rack, self.rpc_address},
      context_.settings.rpc_timeout,
      [this, peer](Result<model::JoinResponse> response) { Step(Bootstrap::Responded{peer, std::move(response)}); });
}

void Membership::OnDecided(model::Life life, bool campaign) {
  bootstrap_.reset();
  tick_timer_.Cancel();
  if (life.generation != 0u) {
    CHRONIK_LOG(kInfo) << "the cluster has let this one join, as its life " << *life.generation;
  } else if (context_.settings.clustered()) {
    CHRONIK_LOG(kInfo) << "founding a cluster of nodes " << ListOf(life.founders);
  }
  life.established = identity_.life().established;
  if (life.established) life.cluster_version = identity_.life().cluster_version;
  identity_.Update(WithProgressOf(identity_.life(), std::move(life)), [this, campaign](const Status& stored) {
    if (!stored.ok()) return OnLogOpened(stored.error(), campaign);
    if (!context_.stopping()) OpenLog(!identity_.life().established, campaign);
  });
}

void Membership::OpenLog(bool fresh, bool campaign) {
  const model::Life& life = identity_.life();
  const bool clustered = context_.settings.clustered();
  const LogExpectation expected{clustered, fresh, life.established,
                                clustered && !fresh && !life.established && life.generation == 0u};
  CallOn<Result<MetadataLog>>(
      *context_.environment.control, context_.executor,
      [this, campaign](Result<MetadataLog> opened) { OnLogOpened(std::move(opened), campaign); },
      [store = context_.environment.store, expected](auto answer) { answer(OpenMetadataLog(*store, expected)); });
}

void Membership::OnLogOpened(Result<MetadataLog> opened, bool campaign) {
  if (!opened.ok()) return Finish(Error{opened.error().code, "metadata group: " + opened.error().message});
  if (opened->revoked) return Revoke();
  if (context_.stopping()) {
    return context_.environment.control->Post(
        [store = context_.environment.store, handle = opened->log.handle] { store->CloseGroup(handle); });
  }
  stored_groups_ = std::move(opened->stored_groups);
  const bool clustered = context_.settings.clustered();
  if (const Status started = metadata_.Open(std::move(opened->log)); !started.ok()) {
    const Error& error = started.error();
    const std::string advice = error.code == ErrorCode::kCorrupt ? AdviceOnDamage(clustered) : "";
    return Finish(Error{error.code, "metadata group: " + error.message + advice});
  }
  if (!clustered) return;  // OnMetadataReady goes on
  ProposeClusterId();
  if (campaign) Campaign(context_.settings.election_ticks);
}

void Membership::Revoke() {
  if (context_.stopping()) return;
  if (founders_.empty()) founders_ = identity_.life().founders;
  identity_.Update(WithProgressOf(identity_.life(), {}));
  BeginBootstrap();
}

// Saves the first election timeout: one founder asks for votes until the others have opened their logs.
void Membership::Campaign(uint32_t attempts) {
  const raft::SoftState state = metadata_.group()->soft_state();
  if (attempts == 0 || state.term != Term(0) || state.leader != ReplicaId{}) return;
  metadata_.group()->Campaign();
  tick_timer_.Start(context_.settings.tick, [this, attempts] { Campaign(attempts - 1); });
}

// A standalone node first applies its whole log, because that may already hold its registration.
void Membership::OnMetadataReady() {
  if (context_.settings.clustered() || std::exchange(registering_, true)) return;
  const Status adopted = AdoptStandaloneLog();
  if (!adopted.ok()) return Finish(adopted);
  // Without a proposal, the node can also start on a full disk.
  identity_.IsRegisteredIn(*metadata_.image()) ? RaiseOldImage() : ProposeClusterId();
}

Status Membership::AdoptStandaloneLog() {
  const metadata::MetadataImage& image = *metadata_.image();
  const metadata::Broker* const known = image.FindBroker(context_.self());
  if (known == nullptr && image.broker_count() > 0) {
    return Error{
        ErrorCode::kConfig,
        std::format(
            "this data directory belongs to node {}, not to node {}: set cluster.node_id or broker.data_dir right",
            image.Brokers().front().id.value, context_.self().value)};
  }
  if (known == nullptr || known->incarnation == identity_.life().incarnation) return {};
  CHRONIK_LOG(kWarn) << "identity.json was made anew; this node is alone, and keeps the identity that its log knows";
  model::Life life = identity_.life();
  life.incarnation = known->incarnation;
  identity_.Update(std::move(life));
  return {};
}

// Every founder proposes an id, and the newest version that all nodes in sight support. The first that is committed
// stays.
void Membership::ProposeClusterId() {
  const model::Life& life = identity_.life();
  if (life.generation != 0u || !life.cluster_id.empty()) return Register();
  metadata::ClusterVersion version = metadata::kNewestClusterVersion;
  for (const auto& [node, highest] : guard_.SupportedVersions()) version = std::min(version, highest);
  version = std::max(version, metadata::kOldestClusterVersion);
  const std::string& chosen = context_.settings.chosen_cluster_id;
  if (!chosen.empty() && version < metadata::kChosenIdVersion)
    return Finish(Error{ErrorCode::kConfig, "cluster.id: all founders of the cluster need a release after 0.5.0"});
  const std::string id = metadata::NewClusterId(chosen, context_.environment.random_id().ToString());
  metadata_.Propose(metadata::SetClusterId{id, life.founders, version}, context_.settings.join_timeout,
                    [this](const Result<metadata::Effect>& effect) {
                      if (!metadata_.image()->cluster_id().empty()) return Register();
                      Finish(Error{effect.error().code, "joining the cluster: " + effect.error().message});
                    });
}

void Membership::Register() {
  if (context_.stopping()) return;
  const uint64_t snapshots = metadata_.group()->snapshots_installed();
  metadata_.Propose(identity_.registration(), context_.settings.join_timeout,
                    [this, snapshots](const Result<metadata::Effect>& effect) {
                      if (context_.stopping()) return;
                      // A command that arrives inside a snapshot reports no effect.
                      const bool in_snapshot = metadata_.group()->snapshots_installed() != snapshots &&
                                               identity_.IsRegisteredIn(*metadata_.image());
                      if (effect.ok() || in_snapshot) return RaiseOldImage();
                      Finish(Error{effect.error().code, "joining the cluster: " + effect.error().message});
                    });
}

// This waits for no dead broker: the nodes that can reach this one have all stored the oldest version already.
void Membership::RaiseOldImage() {
  const auto is_old = [this] { return metadata_.image()->cluster_version() < metadata::kOldestClusterVersion; };
  if (!is_old()) return Finish({});
  metadata::SetClusterVersion command{metadata::kOldestClusterVersion, {}};
  for (const metadata::Broker& broker : metadata_.image()->Brokers()) command.checked.push_back(broker.replica());
  CHRONIK_LOG(kInfo) << "migrating from cluster version " << metadata_.image()->cluster_version() << " to "
                     << command.version;
  metadata_.Propose(command, context_.settings.join_timeout, [this, is_old](const Result<metadata::Effect>& effect) {
    if (context_.stopping()) return;
    // kNotEnoughReplicas: a broker has joined meanwhile.
    if (effect.ok() || !is_old() || effect.error().code == ErrorCode::kNotEnoughReplicas) return RaiseOldImage();
    Finish(Error{effect.error().code, "raising the cluster version: " + effect.error().message});
  });
}

void Membership::Finish(Status status) {
  bootstrap_.reset();
  tick_timer_.Cancel();
  report_timer_.Cancel();
  Joined joined = std::exchange(joined_, nullptr);
  if (!joined) return;
  if (!status.ok()) return joined(status.error());
  if (model::Life life = identity_.life(); !std::exchange(life.established, true)) identity_.Update(std::move(life));
  joined(std::move(stored_groups_));
}

void Membership::ReportWaiting() {
  report_timer_.Start(kWaitingReportInterval, [this] {
    ReportWaiting();
    const ClusterState& state = context_.state();
    if (founders_.empty()) {
      CHRONIK_LOG(kInfo) << "waiting for the cluster: " << state.connected.size() << " nodes are connected; "
                         << (identity_.life().generation ? "too few of those that vote" : WhyNotFounding());
      return;
    }
    const std::vector<NodeId> absent = AbsentFounders();
    std::string missing;
    for (const NodeId node : absent) missing += (missing.empty() ? "node " : ", node ") + std::to_string(node.value);
    const std::optional<Instant> grace_end = bootstrap_ ? bootstrap_->grace_end() : std::nullopt;
    std::string state_of_others = missing.empty() ? "; an election is under way" : "; missing: " + missing;
    if (grace_end && *grace_end > context_.executor.Now()) {
      const auto left = std::chrono::ceil<std::chrono::seconds>(*grace_end - context_.executor.Now());
      state_of_others +=
          std::format("; a new cluster is founded without them in {} s (cluster.bootstrap_grace)", left.count());
    }
    const bool needs_all = bootstrap_ && context_.settings.bootstrap_grace >= context_.settings.join_timeout;
    const size_t needed = needs_all ? founders_.size() : (founders_.size() / 2) + 1;
    CHRONIK_LOG(kInfo) << "waiting for the cluster: " << founders_.size() - absent.size() << " of its "
                       << founders_.size() << " founders are connected, " << needed << " are needed"
                       << (needs_all ? " to found a new one" : "") << state_of_others;
  });
}

std::vector<NodeId> Membership::AbsentFounders() const {
  std::vector<NodeId> absent = founders_;
  std::erase_if(absent, [this](NodeId node) { return context_.state().IsAlive(node); });
  return absent;
}

std::string Membership::WhyTimedOut() const {
  if (founders_.empty()) return "there is none, as far as this node sees; " + WhyNotFounding();
  std::string why = "the metadata group has no leader: too few of its voters are there";
  const std::vector<NodeId> absent = AbsentFounders();
  if (absent.empty()) return why;
  return std::format(
      "{}. Start nodes {}, which may hold the cluster's data. If there is no cluster yet, cluster.bootstrap_grace lets "
      "a majority found one without them",
      why, ListOf(absent));
}

std::string Membership::WhyNotFounding() const {
  if (identity_.life().established) return "this node rejoins with its logs, and needs the metadata's leader for that";
  const uint32_t expected = context_.settings.founders_to_discover;
  const std::string named = "discovery names nodes " + ListOf(NodesIn(discovered_));
  if (expected == 0) return named + ", and cluster.discovery.founders = 0: this node founds none";
  std::string why = std::format("{}; cluster.discovery.founders = {} are needed, this one among them, in one answer",
                                named, expected);
  if (discovered_.ambiguous) why += "; each with its id and one address";
  return discovered_.why.empty() ? why : std::format("{} ({})", why, discovered_.why);
}

void Membership::OnJoinRequest(NodeId from, const model::JoinRequest& request,
                               Callback<Result<model::JoinResponse>> respond) {
  using Standing = model::JoinResponse::Standing;
  const metadata::MetadataImage& image = *metadata_.image();
  if (image.cluster_id().empty()) {
    model::Life life = identity_.life();
    auto response = membership::AnswerWithoutCluster(life, founders_, from, request.incarnation);
    if (life != identity_.life()) identity_.Update(std::move(life));
    return respond(std::move(response));
  }
  if (image.FindBroker(from) == nullptr && image.broker_count() >= raft::kMaxMembers) {
    return respond(Error{ErrorCode::kInvalidArgument,
                         std::format("the cluster has {} brokers and takes no more", image.broker_count())});
  }
  if (const auto versions = guard_.SupportedVersions(); versions.contains(from)) {
    const Status supported = metadata::CheckSupported(image.cluster_version(), versions.at(from));
    if (!supported.ok()) return respond(supported.error());
  }
  const metadata::RegisterBroker command{from,         request.incarnation, std::nullopt,       request.host,
                                         request.port, request.rack,        request.rpc_address};
  const std::string cluster_id = image.cluster_id();
  metadata_.Propose(command, context_.settings.rpc_timeout,
                    [cluster_id, respond = std::move(respond)](const Result<metadata::Effect>& effect) mutable {
                      if (!effect.ok()) return respond(effect.error());
                      const uint32_t generation = std::get<metadata::BrokerRegistered>(*effect).generation;
                      respond(model::JoinResponse{Standing::kMember, {}, generation, cluster_id});
                    });
}

}  // namespace chronik::controller
