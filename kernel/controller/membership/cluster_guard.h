// SPDX-License-Identifier: Apache-2.0
// Keeps the nodes of other clusters away from this node's logs.
//
// The handshake refuses a different cluster id, but a connection may be older than either side's id. Nodes therefore
// tell their id once they know it, and until then the metadata group's messages are filtered by membership/admission.h.
#pragma once

#include <map>
#include <string>

#include "kernel/base/timer.h"
#include "kernel/cluster/hello.h"
#include "kernel/controller/membership/node_identity.h"
#include "kernel/membership/admission.h"
#include "kernel/replica/peers.h"

namespace chronik::controller {

class ClusterGuard final : public replica::Peers {
 public:
  // `on_identified`: a connected peer has told its cluster id, or has turned out to be of another cluster.
  ClusterGuard(Context& context, const NodeIdentity& identity, Callback<NodeId> on_identified);

  void Stop() { timer_.Cancel(); }

  void OnHello(NodeId id, const cluster::Hello& hello);
  void OnPeer(NodeId id, bool up);
  // The handshake has refused a node that this one dials.
  void OnRefused(NodeId id, const cluster::Hello& hello);
  // A frame from a node of another cluster was dropped. This node's own connection to it may have been refused.
  void OnForeignFrame(NodeId id);
  // Every image of the metadata group, also before the node serves.
  void OnImage(metadata::ImagePtr image);

  // Until this is called, no message of the metadata group passes. See StampExchange.
  void Open() { open_ = true; }
  // For the metadata group's messages: Admits for those received, Send for those to send.
  bool Admits(ReplicaId member) const;
  void Send(GroupId group, replica::PeerMessage message) override;

  membership::PeerIdentity IdentityOf(NodeId id) const;
  std::string SoftwareOf(NodeId id) const { return peers_.contains(id) ? peers_.at(id).software : ""; }
  // Whether the peer's latest handshake has named a cluster, and a version below the oldest.
  bool RunsOldVersion(NodeId id) const { return peers_.contains(id) && peers_.at(id).runs_old_version; }
  // The highest cluster version that each node supports, by its latest handshake. It includes this node.
  std::map<NodeId, metadata::ClusterVersion> SupportedVersions() const;
  // The peers that are now known to belong to other clusters, with their cluster ids.
  std::map<NodeId, std::string> OtherClusters() const;

 private:
  struct Peer {
    membership::PeerIdentity identity;
    metadata::ClusterVersion highest_version = 0;  // 0: it has not been admitted
    bool runs_old_version = false;
    std::string software;
    bool up = false;        // as the transport says, whatever its cluster
    Instant present_until;  // for a node of another cluster that is heard from and not connected
    std::string reported;   // the other cluster's id, once it is in the log
  };

  void Judge(Peer& peer);
  void TellClusterId(NodeId to, bool reply_wanted);
  void TellUnidentifiedPeers();

  Context& context_;
  const NodeIdentity& identity_;
  Callback<NodeId> on_identified_;
  metadata::ImagePtr image_ = metadata::MetadataImage::Empty();
  std::map<NodeId, Peer> peers_;
  Timer timer_;
  bool open_ = false;
};

}  // namespace chronik::controller
