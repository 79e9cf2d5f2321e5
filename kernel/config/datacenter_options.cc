// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/datacenter_options.h"

#include <algorithm>
#include <set>

namespace chronik::config {

std::string DatacenterAmongPeers(const Config& config) {
  const auto& peers = config.Get<std::vector<Peer>>("cluster.peers.nodes");
  const auto self = std::ranges::find(peers, static_cast<uint64_t>(config.Get<int64_t>("cluster.node_id")), &Peer::id);
  return self != peers.end() ? self->datacenter : "";
}

DatacenterSettings MakeDatacenterSettings(const Config& config) {
  auto out = config.Read<DatacenterSettings>();
  if (!out.enabled()) return {};
  out.mode_is_named = config.IsWritten("cluster.datacenters.replication_mode");
  if (out.local.empty()) out.local = DatacenterAmongPeers(config);
  const auto& peers = config.Get<std::vector<Peer>>("cluster.peers.nodes");
  std::set<std::string> remotes(out.remotes.begin(), out.remotes.end());
  for (const Peer& peer : peers) {
    if (out.remotes.empty() && !peer.datacenter.empty() && peer.datacenter != out.local)
      remotes.insert(peer.datacenter);
  }
  out.remotes.assign(remotes.begin(), remotes.end());
  if (out.primary.empty() && !peers.empty()) out.primary = std::ranges::min_element(peers, {}, &Peer::id)->datacenter;
  return out;
}

}  // namespace chronik::config
