// SPDX-License-Identifier: Apache-2.0
// Translates the node's id, its peers and the replication defaults.
#include <algorithm>
#include <limits>

#include "kernel/config/text.h"
#include "tools/from_kafka/draft.h"

namespace chronik::from_kafka {
namespace {

constexpr const char* kNameTheVoters = "list all brokers, and only them, in controller.quorum.voters as ID@HOST:PORT";

std::optional<uint64_t> KafkaNodeId(std::string_view text) {
  const std::optional<int64_t> id = WholeNumber(text);
  if (!id || *id < 0 || *id > std::numeric_limits<int32_t>::max()) return std::nullopt;
  return static_cast<uint64_t>(*id);
}

std::vector<config::Peer> Voters(Draft& draft, const Setting* setting) {
  std::vector<config::Peer> voters;
  if (setting == nullptr) return voters;
  for (const std::string& item : Items(setting->value)) {
    const size_t at = item.find('@');
    const std::optional<uint64_t> id = KafkaNodeId(item.substr(0, at));
    const auto address = config::ParseHostPort(at != std::string::npos ? item.substr(at + 1) : "");
    if (!id || !address.ok() || std::ranges::count(voters, *id, &config::Peer::id) != 0) {
      draft.Refuse(setting, Quoted(item) + " is not ID@HOST:PORT with an id of its own");
    } else {
      // A peer needs an address for clients too, but named listeners advertise their own.
      voters.push_back({*id, *address, *address, "", ""});
    }
  }
  return voters;
}

void CheckRoles(Draft& draft) {
  const Setting* const setting = draft.settings.Take("process.roles");
  if (setting == nullptr) return;
  std::vector<std::string> roles = Items(config::ToLower(setting->value));
  std::ranges::sort(roles);
  if (roles == std::vector<std::string>{"broker", "controller"}) {
    draft.Note(Outcome::kNeedless, setting);
    return;
  }
  draft.Refuse(setting, Quoted(setting->value) + " is not broker,controller, and every node of chronik is both; " +
                            "remove the controllers, and " + kNameTheVoters);
}

// Brokers that find each other in ZooKeeper or by a dynamic quorum would each found a cluster of their own.
void CheckAlone(Draft& draft, const Setting* id_setting, uint64_t id) {
  const std::string why = std::string("suggests several brokers, which cannot find each other here; ") + kNameTheVoters;
  const Setting* const servers = draft.settings.Find("controller.quorum.bootstrap.servers");
  if (servers != nullptr && Items(servers->value).size() > 1) draft.Refuse(servers, why);
  const Setting* const zookeeper = draft.settings.Take("zookeeper.connect");
  if (zookeeper == nullptr && servers == nullptr) return;
  draft.Note(Outcome::kDiffers, zookeeper, "ZooKeeper is not used: this node is a cluster of one");
  for (const char* name : {"offsets.topic.replication.factor", "default.replication.factor"}) {
    const Setting* const factor = draft.settings.Find(name);
    if (factor != nullptr && WholeNumber(factor->value).value_or(1) > 1)
      draft.Refuse(factor, factor->value + ' ' + why);
  }
  // Larger ids, such as 1001, are common for a single broker.
  if (id >= 2 && id <= 9) draft.Refuse(id_setting, std::to_string(id) + ' ' + why);
}

// Nodes have a transport of their own, which has to be protected if Kafka's traffic between brokers was.
void CheckProtectionBetweenNodes(Draft& draft, bool clustered) {
  const Setting* const name = draft.settings.Take("inter.broker.listener.name");
  const Setting* const protocol = draft.settings.Take("security.inter.broker.protocol");
  for (const Setting* setting : {name, protocol}) draft.Note(Outcome::kNeedless, setting);
  const auto tls = draft.inputs.environment.find("CHRONIK_PLUGINS_TRANSPORT_TLS");
  if (!clustered || (tls != draft.inputs.environment.end() && tls->second == "required")) return;
  const std::string why =
      "protects the traffic between nodes; for that, set CHRONIK_PLUGINS_TRANSPORT_TLS=required and "
      "CHRONIK_PLUGINS_TRANSPORT_SECRET_FILE";
  if (protocol != nullptr && config::ToLower(protocol->value) != "plaintext") draft.Refuse(protocol, why);
  std::vector<config::Listener> internal = draft.controller_listeners;
  for (const config::Listener& listener : draft.listeners) {
    if (name != nullptr && config::ToLower(name->value) == config::ToLower(listener.name)) internal.push_back(listener);
  }
  for (const config::Listener& listener : internal) {
    const Setting whole{"", "", "listener " + listener.name};
    if (listener.tls() || listener.sasl()) draft.Refuse(&whole, why);
  }
}

// Kafka's defaults are one replica and one in sync; chronik's are three and two.
void TranslateReplication(Draft& draft, size_t nodes) {
  const int64_t in_sync = draft.NumberOr("cluster.min_insync_replicas", 1);
  const int64_t wanted = draft.NumberOr("cluster.replication_factor", 1);
  const int64_t replicas = std::max(wanted, in_sync);
  draft.values["cluster.min_insync_replicas"] = in_sync;
  draft.values["cluster.replication_factor"] = replicas;
  const Setting* const cause =
      draft.settings.Find(replicas > wanted ? "min.insync.replicas" : "default.replication.factor");
  if (replicas == 1) return;
  if (nodes <= 1) {
    draft.Note(Outcome::kDiffers, cause, "a single node keeps one replica");
    return;
  }
  if (replicas > wanted)
    draft.Note(Outcome::kDiffers, cause, "raises cluster.replication_factor to " + std::to_string(replicas));
  if (replicas == 2)
    draft.Note(Outcome::kDiffers, cause,
               nodes >= 3 ? "topics get three replicas, because two tolerate no failure here"
                          : "two replicas tolerate no failure here; add a third node");
}

// The port of Kafka's controllers carries the traffic between nodes.
void TranslatePeers(Draft& draft, const std::vector<config::Peer>& peers, const config::Peer& self) {
  draft.values["cluster.enabled"] = true;
  draft.values["cluster.peers.nodes"] = peers;
  draft.values["broker.rpc_listen"] = draft.controller_listeners.empty()
                                          ? config::HostPort{"0.0.0.0", self.rpc_address.port}
                                          : draft.controller_listeners.front().listen;
}

}  // namespace

void TranslateCluster(Draft& draft) {
  CheckRoles(draft);
  const Setting* const voting = draft.settings.Take("controller.quorum.voters");
  std::vector<config::Peer> peers = Voters(draft, voting);
  const Setting* const node_id = draft.settings.Take("node.id");
  const Setting* const broker_id = draft.settings.Take("broker.id");
  const Setting* const id_setting = node_id != nullptr ? node_id : broker_id;
  if (node_id != nullptr) draft.Note(Outcome::kNeedless, broker_id);
  // With -1, ZooKeeper hands out an id.
  const bool has_id = id_setting != nullptr && id_setting->value != "-1";
  const std::optional<uint64_t> given = has_id ? KafkaNodeId(id_setting->value) : std::nullopt;
  if (has_id && !given) draft.Refuse(id_setting, Quoted(id_setting->value) + " is not a node id");
  if (!has_id && peers.size() > 1) draft.Refuse(voting, "needs node.id");
  uint64_t id = given.value_or(peers.empty() ? 1 : peers.front().id);
  const auto self = std::ranges::find(peers, id, &config::Peer::id);
  if (peers.empty()) CheckAlone(draft, id_setting, id);
  if (!peers.empty() && self == peers.end())
    draft.Refuse(voting, "lacks this node, " + std::to_string(id) + "; " + kNameTheVoters);

  // chronik has no node 0. All nodes have the same voters, and so choose the same substitute.
  uint64_t substitute = 1;
  while (std::ranges::count(peers, substitute, &config::Peer::id) != 0) ++substitute;
  if (const auto zero = std::ranges::find(peers, uint64_t{0}, &config::Peer::id); zero != peers.end() || id == 0) {
    if (zero != peers.end()) zero->id = substitute;
    draft.Note(Outcome::kDiffers, id == 0 && has_id ? id_setting : voting,
               "node ids begin at 1, so clients see node 0 as broker " + std::to_string(substitute));
    if (id == 0) id = substitute;
  }
  draft.values["cluster.node_id"] = draft.result.node_id = static_cast<int64_t>(id);
  draft.Note(Outcome::kTranslated, id_setting, "cluster.node_id");
  const bool clustered = peers.size() > 1 && self != peers.end();
  if (clustered) TranslatePeers(draft, peers, *self);
  draft.Note(clustered ? Outcome::kTranslated : Outcome::kNeedless, voting, clustered ? "cluster.peers.nodes" : "");
  CheckProtectionBetweenNodes(draft, clustered);
  TranslateReplication(draft, peers.size());
}

}  // namespace chronik::from_kafka
