// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/membership/cluster_guard.h"

#include <utility>

#include "kernel/base/log.h"
#include "kernel/cluster/rpc.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kClusterIdInterval{1};
constexpr std::chrono::seconds kPresenceLifetime{10};  // longer than the transports' pause between dials

}  // namespace

ClusterGuard::ClusterGuard(Context& context, const NodeIdentity& identity, Callback<NodeId> on_identified)
    : context_(context), identity_(identity), on_identified_(std::move(on_identified)), timer_(context.executor) {
  cluster::Subscribe<cluster::ClusterIdNotice>(
      context.calls, cluster::Topic::kClusterId, [this](NodeId from, const cluster::ClusterIdNotice& notice) {
        if (notice.reply_wanted) TellClusterId(from, false);
        Peer& peer = peers_[from];
        if (std::exchange(peer.identity.cluster_id, notice.cluster_id) == notice.cluster_id) return;
        Judge(peer);
        if (peer.up) on_identified_(from);
      });
}

void ClusterGuard::OnHello(NodeId id, const cluster::Hello& hello) {
  Peer& peer = peers_[id];
  // The hello may have been written before a notice that arrived on another connection.
  const bool outdated = hello.cluster_id.empty() && hello.incarnation == peer.identity.incarnation;
  peer.identity = {id, hello.incarnation, outdated ? peer.identity.cluster_id : hello.cluster_id};
  peer.software = hello.software;
  peer.highest_version = hello.highest_cluster_version;
  peer.runs_old_version = !hello.cluster_id.empty() && hello.cluster_version < metadata::kOldestClusterVersion;
  peer.present_until = {};
  Judge(peer);
}

void ClusterGuard::OnPeer(NodeId id, bool up) {
  const auto found = peers_.find(id);
  if (found == peers_.end()) return;
  found->second.up = up;
  if (up) TellUnidentifiedPeers();
}

// The connection in the other direction may be up, if it is older than the peer's cluster id.
void ClusterGuard::OnRefused(NodeId id, const cluster::Hello& hello) {
  Peer& peer = peers_[id];
  const bool connected = context_.state().connected.contains(id);
  if (connected && hello.incarnation != peer.identity.incarnation) return;  // another process with that node id
  peer.identity = {id, hello.incarnation, hello.cluster_id};
  peer.present_until = context_.executor.Now() + kPresenceLifetime;
  Judge(peer);
  if (connected) on_identified_(id);
}

void ClusterGuard::OnForeignFrame(NodeId id) { peers_[id].present_until = context_.executor.Now() + kPresenceLifetime; }

void ClusterGuard::OnImage(metadata::ImagePtr image) {
  const bool first_id = image_->cluster_id().empty() && !image->cluster_id().empty();
  image_ = std::move(image);
  if (!first_id) return;
  TellUnidentifiedPeers();
  for (auto& [id, peer] : peers_) {
    Judge(peer);
    if (peer.up && context_.state().foreign.contains(id)) on_identified_(id);
  }
}

void ClusterGuard::Judge(Peer& peer) {
  const NodeId id = peer.identity.node;
  const bool foreign = membership::IsOfOtherCluster(identity_.life(), peer.identity);
  if (foreign != context_.state().foreign.contains(id)) {
    context_.Publish([id, foreign](ClusterState& state) {
      foreign ? void(state.foreign.insert(id)) : void(state.foreign.erase(id));
    });
  }
  if (!foreign || std::exchange(peer.reported, peer.identity.cluster_id) == peer.identity.cluster_id) return;
  CHRONIK_LOG(kError) << "node " << id << " belongs to another cluster (" << peer.identity.cluster_id
                      << "; this node's is " << identity_.life().cluster_id << ") and is ignored. If its address is "
                      << "wrong, correct it. If empty nodes have founded a second cluster, stop them, move their data "
                      << "directories aside, and start them again while the nodes with the data run";
}

// A foreign peer is told too, because its notices are not read and it may not have this node's id yet.
void ClusterGuard::TellUnidentifiedPeers() {
  const std::string& own = identity_.life().cluster_id;
  if (own.empty() || context_.stopping()) return;
  for (const auto& [id, peer] : peers_) {
    if (!peer.up || peer.identity.cluster_id == own) continue;
    TellClusterId(id, true);
    timer_.Start(kClusterIdInterval, [this] { TellUnidentifiedPeers(); });
  }
}

void ClusterGuard::TellClusterId(NodeId to, bool reply_wanted) {
  const std::string& own = identity_.life().cluster_id;
  if (own.empty()) return;
  context_.calls.Notify(to, cluster::Topic::kClusterId, cluster::Encode(cluster::ClusterIdNotice{own, reply_wanted}));
}

bool ClusterGuard::Admits(ReplicaId member) const {
  if (!open_) return false;
  const metadata::Broker* const broker = image_->FindBroker(member.node());
  if (broker != nullptr && broker->given_up && broker->replica() == member) return false;
  return membership::MayShareMetadata(identity_.life(), IdentityOf(member.node()), member.generation(),
                                      broker != nullptr ? std::optional(broker->incarnation) : std::nullopt);
}

void ClusterGuard::Send(GroupId group, replica::PeerMessage message) {
  if (Admits(message.to)) context_.links.peers(ShardId(0)).Send(group, std::move(message));
}

membership::PeerIdentity ClusterGuard::IdentityOf(NodeId id) const {
  const auto found = peers_.find(id);
  return found != peers_.end() ? found->second.identity : membership::PeerIdentity{id, 0, ""};
}

std::map<NodeId, metadata::ClusterVersion> ClusterGuard::SupportedVersions() const {
  std::map<NodeId, metadata::ClusterVersion> versions{{context_.self(), context_.settings.highest_cluster_version}};
  for (const auto& [id, peer] : peers_) {
    if (peer.highest_version != 0 && !context_.state().foreign.contains(id)) versions[id] = peer.highest_version;
  }
  return versions;
}

std::map<NodeId, std::string> ClusterGuard::OtherClusters() const {
  std::map<NodeId, std::string> others;
  for (const NodeId id : context_.state().foreign) {
    const Peer& peer = peers_.at(id);
    if (peer.up || context_.executor.Now() < peer.present_until) others[id] = peer.identity.cluster_id;
  }
  return others;
}

}  // namespace chronik::controller
