// SPDX-License-Identifier: Apache-2.0
// The keys of [cluster.datacenters], and their rules. The kernel derives its settings from them, because they affect
// placement and the pace of Raft.
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/printable.h"
#include "kernel/config/datacenter_options.h"
#include "kernel/config/schema.h"

namespace chronik::config {
namespace {

constexpr const char* kLocalKey = "cluster.datacenters.local";
constexpr const char* kRemotesKey = "cluster.datacenters.remotes";
constexpr const char* kPrimaryKey = "cluster.datacenters.primary";
constexpr const char* kModeKey = "cluster.datacenters.replication_mode";
constexpr const char* kRoundTripKey = "cluster.datacenters.max_round_trip";
constexpr const char* kPeersKey = "cluster.peers.nodes";
constexpr size_t kDatacenterNameBytesMax = 64;

// Names appear in metrics, logs and topic configs.
bool IsDatacenterName(std::string_view name) {
  constexpr std::string_view kAllowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-";
  return !name.empty() && name.size() <= kDatacenterNameBytesMax &&
         name.find_first_not_of(kAllowed) == std::string_view::npos;
}

void SetReplicationMode(DatacenterSettings& settings, const std::string& name) { settings.sync = name == "sync"; }

// Empty while a key that it depends on is invalid.
std::vector<std::string> DatacenterProblems(const Config& config) {
  for (const char* key : {kLocalKey, kRemotesKey, kPrimaryKey, kModeKey, kRoundTripKey, kPeersKey, "cluster.node_id",
                          "cluster.enabled"}) {
    if (config.Find(key) == nullptr) return {};
  }
  const auto refuse = [&config](const char* key, const std::string& why) {
    return std::vector{ProblemText(config.Find(key)->origin.where, key, why)};
  };
  const auto quoted = [](const std::string& name) { return "'" + Printable(name) + "'"; };
  if (!config.Read<DatacenterSettings>().enabled()) {
    if (config.Get<std::string>(kModeKey) == "async") return {};
    return refuse(kModeKey, "sync needs datacenters; set cluster.datacenters.local or cluster.datacenters.primary");
  }
  const DatacenterSettings settings = MakeDatacenterSettings(config);
  if (!config.Get<bool>("cluster.enabled")) return refuse(kLocalKey, "datacenters need cluster.enabled = true");
  if (settings.local.empty())
    return refuse(kLocalKey, "is empty, and this node has no `datacenter` in cluster.peers.nodes");
  if (const std::string listed = DatacenterAmongPeers(config); !listed.empty() && listed != settings.local)
    return refuse(kLocalKey,
                  quoted(settings.local) + " is not this node's datacenter in cluster.peers.nodes, " + quoted(listed));
  const std::string not_a_name = " is no name of a datacenter: use up to 64 letters, digits, '.', '_' and '-'";
  if (!IsDatacenterName(settings.local)) return refuse(kLocalKey, quoted(settings.local) + not_a_name);
  for (const std::string& remote : settings.remotes) {
    if (!IsDatacenterName(remote)) return refuse(kRemotesKey, quoted(remote) + not_a_name);
    if (remote == settings.local) return refuse(kRemotesKey, quoted(remote) + " is this node's own datacenter");
  }
  const auto is_unknown = [&settings](const std::string& name) {
    return !name.empty() && name != settings.local && std::ranges::count(settings.remotes, name) == 0;
  };
  const std::string not_named = " is neither cluster.datacenters.local nor among cluster.datacenters.remotes";
  for (const Peer& peer : config.Get<std::vector<Peer>>(kPeersKey)) {
    if (is_unknown(peer.datacenter)) return refuse(kPeersKey, "datacenter " + quoted(peer.datacenter) + not_named);
  }
  if (is_unknown(settings.primary)) return refuse(kPrimaryKey, quoted(settings.primary) + not_named);
  return {};
}

}  // namespace

void DeclareDatacenters(Schema& schema) {
  using enum OptionType;
  schema.AddSection({.name = "cluster.datacenters",
                     .rank = 330,
                     .doc = "[Clusters that span datacenters](datacenters.md).",
                     .problems = &DatacenterProblems});
  schema.AddOptions({
      {.section = "cluster.datacenters",
       .key = "local",
       .type = kString,
       .default_text = "",
       .range = "",
       .doc =
           "The datacenter of this node; if empty, that of its entry in [cluster.peers]. Setting `local`, `remotes` or "
           "`primary` turns datacenters on.",
       .may_be_empty = true,
       .fills = {&DatacenterSettings::local}},
      {.section = "cluster.datacenters",
       .key = "remotes",
       .type = kStringList,
       .default_text = "",
       .range = "",
       .doc = "The other datacenters; if empty, those of [cluster.peers]. Health warns while one has no node, and sync "
              "mode waits for it.",
       .fills = {&DatacenterSettings::remotes}},
      {.section = "cluster.datacenters",
       .key = "primary",
       .type = kString,
       .default_text = "",
       .range = "",
       .doc = "The primary when the cluster is stretched; if empty, the datacenter of the lowest node id. From then on "
              "only `chronikctl datacenter` changes it.",
       .may_be_empty = true,
       .scope = Scope::kCopied,
       .fills = {&DatacenterSettings::primary}},
      {.section = "cluster.datacenters",
       .key = "replication_mode",
       .type = kEnum,
       .default_text = "async",
       .range = "",
       .choices = {"async", "sync"},
       .doc = "Whether a producer with acks=all waits for a second datacenter. It changes once all nodes have the same "
              "value. A node that is new to its datacenter does not start unless this is written.",
       .scope = Scope::kCluster,
       .fills = {&SetReplicationMode}},
      {.section = "cluster.datacenters",
       .key = "max_round_trip",
       .type = kDuration,
       .default_text = "150ms",
       .range = "1ms..1s",
       .doc =
           "The longest usual round trip between datacenters. With datacenters, Raft's heartbeat interval is at least "
           "one, its election timeout ten, and `raft.rpc_timeout_ms` twenty of them.",
       .scope = Scope::kCluster,
       .fills = {&DatacenterSettings::round_trip}},
  });
}

}  // namespace chronik::config
