// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/warnings.h"

#include <algorithm>

#include "kernel/config/datacenter_options.h"
#include "kernel/config/listeners.h"
#include "kernel/config/security_checks.h"

namespace chronik::config {
namespace {

using WarningLines = std::vector<std::string>;

void Warn(const Config& config, std::string_view name, const std::string& what, WarningLines& out) {
  out.push_back(ProblemText(config.Find(name)->origin.where, name, what));
}

// Empty also for a key of a plugin that is not loaded.
std::string TextOf(const Config& config, std::string_view name) {
  const Entry* const entry = config.Find(name);
  const auto* const text = entry != nullptr ? std::get_if<std::string>(&entry->value) : nullptr;
  return text != nullptr ? *text : "";
}

void WarnOfCluster(const Config& config, WarningLines& out) {
  const auto& peers = config.Get<std::vector<Peer>>("cluster.peers.nodes");
  if (!config.Get<bool>("cluster.enabled")) {
    const std::string ignored =
        "is ignored because cluster.enabled is false: this node runs alone, and nothing is replicated";
    if (!peers.empty()) Warn(config, "cluster.peers.nodes", ignored, out);
    if (TextOf(config, "cluster.discovery.mode") != "static") Warn(config, "cluster.discovery.mode", ignored, out);
    return;
  }
  if (peers.size() == 2)
    Warn(config, "cluster.peers.nodes", "a cluster of two nodes stops when either fails; use three", out);
  if (MakeDatacenterSettings(config).local.empty() &&
      std::ranges::any_of(peers, [](const Peer& peer) { return !peer.datacenter.empty(); }))
    Warn(config, "cluster.peers.nodes",
         "`datacenter` does not affect the placement of replicas unless cluster.datacenters.primary or `local` is set",
         out);
}

void WarnOfClearText(const Config& config, WarningLines& out) {
  if (TextOf(config, "plugins.transport.tls") != "off") return;
  for (const std::string key : {"tls_cert_file", "tls_key_file", "tls_ca_file"}) {
    if (TextOf(config, "plugins.transport." + key).empty()) continue;
    return Warn(config, "plugins.transport." + key,
                "is ignored because plugins.transport.tls is \"off\": nodes talk in clear text; set tls = \"required\"",
                out);
  }
}

void WarnOfListener(const Config& config, WarningLines& out) {
  const auto& listen = config.Get<HostPort>("broker.listen");
  HostPort advertised = config.Get<HostPort>("broker.advertised_listener");
  for (const Peer& peer : config.Get<std::vector<Peer>>("cluster.peers.nodes")) {
    const bool own = static_cast<int64_t>(peer.id) == config.Get<int64_t>("cluster.node_id");
    if (own && advertised.empty() && config.Get<bool>("cluster.enabled")) advertised = peer.address;
  }
  if (!listen.IsLoopback() || advertised.empty() || advertised.IsLoopback()) return;
  Warn(config, "broker.listen",
       "only this machine can reach " + listen.ToString() + ", but clients are sent to " + advertised.ToString(), out);
}

void WarnOfSink(const Config& config, WarningLines& out) {
  const std::string key = "plugins.snapshot_sink.directory";
  if (config.Find(key) == nullptr || !TextOf(config, key).empty()) return;
  Warn(config, key,
       "is empty, so the archive is below broker.data_dir: it is lost with that disk, and no other node can read it",
       out);
}

}  // namespace

std::vector<std::string> Warnings(const Config& config) {
  WarningLines out;
  WarnOfCluster(config, out);
  WarnOfClearText(config, out);
  if (HasDefaultListener(config)) WarnOfListener(config, out);
  for (std::string& warning : SecurityWarnings(config)) out.push_back(std::move(warning));
  WarnOfSink(config, out);
  for (const Entry& entry : config.entries()) {
    const std::string name = entry.spec.name();
    if (entry.spec.type == OptionType::kPath && TextOf(config, name).starts_with('~'))
      Warn(config, name, "'~' is not expanded and names a directory called ~; write the full path", out);
  }
  return out;
}

}  // namespace chronik::config
