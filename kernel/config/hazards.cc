// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/hazards.h"

#include <algorithm>
#include <set>

#include "kernel/config/datacenter_options.h"
#include "kernel/config/findings.h"
#include "kernel/config/listeners.h"
#include "kernel/config/node_value.h"
#include "kernel/config/ways_in.h"

namespace chronik::config {
namespace {

void FindIgnoredPeers(Findings& found) {
  constexpr std::string_view kEnabled = "cluster.enabled";
  if (found.config.IsWritten(kEnabled)) return;
  const std::string what = "has no effect, so this node would run alone. Write " + found.Line(kEnabled, "true") +
                           ". To run alone, write enabled = false";
  if (!found.Get<std::vector<Peer>>("cluster.peers.nodes").empty()) found.Add("cluster.peers.nodes", what);
  if (found.Text("cluster.discovery.mode") != "static") found.Add("cluster.discovery.mode", what);
}

void FindIgnoredDatacenters(Findings& found) {
  if (!found.Get<bool>("cluster.enabled") || !MakeDatacenterSettings(found.config).local.empty()) return;
  std::set<std::string> names;
  for (const Peer& peer : found.Get<std::vector<Peer>>("cluster.peers.nodes")) names.insert(peer.datacenter);
  names.erase("");
  if (names.size() < 2) return;
  found.Add("cluster.peers.nodes",
            "`datacenter` has no effect, so one datacenter could hold all replicas of a partition. Remove the field, "
            "or write " +
                found.Line("cluster.datacenters.primary", QuoteToml(*names.begin())));
}

void FindIgnoredNodeCertificates(Findings& found) {
  if (found.Text("plugins.transport.tls") != "off") return;
  const std::string what = "has no effect, so the nodes would talk in clear text. Remove it, or write " +
                           found.Line("plugins.transport.tls", R"("required")");
  for (const std::string_view key :
       {"plugins.transport.tls_cert_file", "plugins.transport.tls_key_file", "plugins.transport.tls_ca_file"}) {
    if (!found.Text(key).empty()) found.Add(key, what);
  }
}

void FindIgnoredRights(Findings& found) {
  constexpr std::string_view kAuthorization = "security.authorization";
  if (found.config.IsWritten(kAuthorization)) return;
  const std::string what = "has no effect, so every client could do everything. Write " +
                           found.Line(kAuthorization, "true") + ". To enforce nothing yet, write authorization = false";
  if (!found.Get<StringList>("security.super_users").empty()) found.Add("security.super_users", what);
  if (!found.Text("security.oauth.groups_claim").empty()) found.Add("security.oauth.groups_claim", what);
}

void FindIgnoredLogins(Findings& found) {
  if (std::ranges::any_of(NamedListeners(found.config), &Listener::sasl)) return;
  const std::string what =
      "has no effect, so clients would need no login. Add one of broker.listeners with the protocol sasl_ssl, or "
      "remove this";
  if (!found.Text("security.oauth.jwks_url").empty()) found.Add("security.oauth.jwks_url", what);
  if (found.HasPlugin("authenticator")) found.Add("plugins.authenticator.plugin", what);
}

void FindArchiveOnTheDataDisk(Findings& found) {
  constexpr std::string_view kDirectory = "plugins.snapshot_sink.directory";
  if (!found.Text("plugins.snapshot_sink.plugin").contains("snapshot_local") || !found.Text(kDirectory).empty()) return;
  const std::string inside = found.Text("broker.data_dir") + "/snapshot_sink";
  found.Add(kDirectory,
            "is empty, so the archive would be lost with the disk that it backs up. Name a directory on another disk. "
            "To keep it there, write " +
                found.Line(kDirectory, QuoteToml(inside)));
}

void FindUnexpandedPaths(Findings& found) {
  for (const Entry& entry : found.config.entries()) {
    const std::string name = entry.spec.name();
    if (entry.spec.type == OptionType::kPath && found.Text(name).starts_with('~'))
      found.Add(name, "'~' is not expanded. Write the full path, or ./~ for a directory of that name");
  }
}

}  // namespace

std::vector<std::string> Hazards(const Config& config) {
  Findings found{config};
  FindOpenWaysIn(found);
  FindIgnoredNodeCertificates(found);
  FindIgnoredRights(found);
  FindIgnoredLogins(found);
  FindIgnoredPeers(found);
  FindIgnoredDatacenters(found);
  FindArchiveOnTheDataDisk(found);
  FindUnexpandedPaths(found);
  return std::move(found.lines);
}

}  // namespace chronik::config
