// SPDX-License-Identifier: Apache-2.0
// What a node of a cluster has besides: founders, a pace of Raft that notices a death quickly, and a transport.
#include <algorithm>
#include <future>

#include "kernel/main/node_impl.h"

namespace chronik::main {
namespace {

// A tick finer than the heartbeat: how soon after a leader's death the others stand for election is counted in ticks.
constexpr uint32_t kTicksPerHeartbeat = 4;

}  // namespace

void SetClusterSettings(const config::Settings& from, model::Settings& to) {
  const config::RaftSettings& raft = from.raft;
  const uint32_t per_heartbeat = from.cluster.enabled ? kTicksPerHeartbeat : 1;
  const Duration tick = std::max(raft.heartbeat_interval / per_heartbeat, Duration(std::chrono::milliseconds(1)));
  to.tick = std::chrono::duration_cast<std::chrono::milliseconds>(tick);
  to.heartbeat_ticks = per_heartbeat;
  to.election_ticks = static_cast<uint32_t>(std::max<int64_t>(2, raft.election_timeout / tick));
  to.max_append_bytes = raft.max_append_bytes;
  to.rpc_timeout = raft.rpc_timeout;
  if (!from.cluster.enabled) return;
  const config::DatacenterSettings& datacenters = from.cluster.datacenters;
  to.datacenters = {datacenters.local, datacenters.remotes, datacenters.primary,
                    datacenters.sync ? metadata::ReplicationMode::kSync : metadata::ReplicationMode::kAsync,
                    datacenters.mode_is_named};
  for (const config::Peer& peer : from.cluster.peers) {
    to.founders.emplace_back(peer.id);
    if (NodeId(peer.id) != to.node_id) {
      to.peer_addresses[NodeId(peer.id)] = peer.rpc_address.ToString();
      continue;
    }
    to.rpc_address = peer.rpc_address.ToString();
    if (to.rack.empty()) to.rack = peer.rack;
    if (from.broker.advertised_listener || peer.address.empty()) continue;
    to.host = peer.address.host;
    to.port = peer.address.port;
  }
  std::sort(to.founders.begin(), to.founders.end());
  to.by_discovery = from.cluster.peers.empty();
}

Status Node::Impl::StartTransport() {
  if (broker->links() == nullptr) return {};
  CHRONIK_RETURN_IF_ERROR(Create("transport", &host::LoadedPlugin::transport, transport));
  cluster::Links& links = *broker->links();
  CHRONIK_RETURN_IF_ERROR(links.Attach(transport.table(), transport.self()));
  CHRONIK_RETURN_IF_ERROR(transport.Start(links.sink()));
  for (const auto& [peer, address] : broker->settings().peer_addresses)
    CHRONIK_RETURN_IF_ERROR(links.SetPeer(peer, address));
  return {};
}

// While clients are still served: they are told who leads now, and lose nothing but a moment. False: nobody could take
// over.
bool Node::Impl::HandOver() {
  const config::ClusterSettings& cluster = setup.settings.cluster;
  if (!broker || exit_code.load() != 0 || (transport && !cluster.leadership_transfer)) return false;
  auto finished = std::make_shared<std::promise<void>>();
  auto over = finished->get_future();
  broker->HandOver(cluster.leadership_transfer_timeout, [finished] { finished->set_value(); });
  // A shard that hangs never answers.
  if (over.wait_for(cluster.leadership_transfer_timeout + std::chrono::seconds(1)) != std::future_status::ready)
    CHRONIK_LOG(kWarn) << "not every shard handed its partitions over in time";
  return static_cast<bool>(transport);
}

}  // namespace chronik::main
