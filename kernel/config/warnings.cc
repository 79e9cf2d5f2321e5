// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/warnings.h"

#include <algorithm>
#include <format>

#include "kernel/config/findings.h"
#include "kernel/config/listeners.h"
#include "kernel/config/security_checks.h"

namespace chronik::config {
namespace {

void WarnOfCluster(Findings& found) {
  const auto peers = found.Get<std::vector<Peer>>("cluster.peers.nodes");
  if (!found.Get<bool>("cluster.enabled")) {
    const std::string ignored =
        "is ignored because cluster.enabled is false: this node runs alone, and nothing is replicated";
    if (!peers.empty()) found.Add("cluster.peers.nodes", ignored);
    if (found.Text("cluster.discovery.mode") != "static") found.Add("cluster.discovery.mode", ignored);
  } else if (peers.size() == 2) {
    found.Add("cluster.peers.nodes", "a cluster of two nodes stops when either fails; use three");
  }
}

void WarnOfListener(Findings& found) {
  const auto listen = found.Get<HostPort>("broker.listen");
  auto advertised = found.Get<HostPort>("broker.advertised_listener");
  for (const Peer& peer : found.Get<std::vector<Peer>>("cluster.peers.nodes")) {
    const bool own = static_cast<int64_t>(peer.id) == found.Get<int64_t>("cluster.node_id");
    if (own && advertised.empty() && found.Get<bool>("cluster.enabled")) advertised = peer.address;
  }
  if (!listen.IsLoopback() || advertised.empty() || advertised.IsLoopback()) return;
  found.Add("broker.listen", std::format("only this machine can reach {}, but clients are sent to {}",
                                         listen.ToString(), advertised.ToString()));
}

}  // namespace

std::vector<std::string> Warnings(const Config& config) {
  Findings found{config};
  WarnOfCluster(found);
  if (HasDefaultListener(config)) WarnOfListener(found);
  std::ranges::move(SecurityWarnings(config), std::back_inserter(found.lines));
  return std::move(found.lines);
}

}  // namespace chronik::config
