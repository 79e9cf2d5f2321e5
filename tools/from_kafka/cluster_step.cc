// SPDX-License-Identifier: Apache-2.0
// Translates the node's id, its peers and the replication defaults.
#include <algorithm>
#include <format>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/ascii.h"
#include "kernel/metadata/config_value.h"
#include "tools/from_kafka/draft.h"

namespace chronik::from_kafka {
namespace {

std::optional<uint64_t> KafkaNodeId(std::string_view text) {
  const std::optional<int64_t> id = metadata::ParseConfigInteger(text);
  if (!id || *id < 0 || *id > std::numeric_limits<int32_t>::max()) return std::nullopt;
  return static_cast<uint64_t>(*id);
}

const Setting* IdSetting(const Draft& draft) {
  const Setting* const node_id = draft.settings.Find("node.id");
  return node_id != nullptr ? node_id : draft.settings.Find("broker.id");
}

const Setting* VotersSetting(const Draft& draft) {
  const Setting* const voters = draft.settings.Find("controller.quorum.voters");
  return voters != nullptr ? voters : draft.settings.Find("initial.controllers");
}

// ID@HOST:PORT, which the first controllers of a dynamic quorum follow with :DIRECTORY_ID.
std::optional<config::Peer> ParseVoter(const std::string& item, bool with_directory) {
  const size_t at = item.find('@');
  if (at == std::string::npos) return std::nullopt;
  const std::optional<uint64_t> id = KafkaNodeId(item.substr(0, at));
  std::string text = item.substr(at + 1);
  if (with_directory) text = text.substr(0, text.rfind(':'));
  const auto address = config::ParseHostPort(text.starts_with(':') ? "localhost" + text : text);
  // A peer needs an address for clients too, but named listeners advertise their own.
  return id && address.ok() ? std::optional(config::Peer{*id, *address, *address, "", ""}) : std::nullopt;
}

// Without a list of voters, and without a ZooKeeper to meet in, each broker would found a cluster of its own.
void CheckAlone(Draft& draft, uint64_t id) {
  const std::string why =
      std::string("suggests several brokers, which cannot find each other here; ") + kNameAllBrokers;
  const Setting* const servers = draft.settings.Find("controller.quorum.bootstrap.servers");
  if (servers != nullptr && Items(servers->value).size() > 1) draft.Refuse(servers, why);
  draft.Refuse(draft.settings.Find("no.initial.controllers"), why);
  const Setting* const zookeeper = draft.settings.Find("zookeeper.connect");
  if (zookeeper == nullptr && servers == nullptr) return;
  draft.Note(Outcome::kTranslated, zookeeper != nullptr ? zookeeper : servers,
             std::string("a cluster of this node alone; for several brokers, ") + kNameAllBrokers);
  const Setting* const factor = draft.settings.Find("offsets.topic.replication.factor");
  if (factor != nullptr && metadata::ParseConfigInteger(factor->value).value_or(1) > 1)
    draft.Refuse(factor, Printable(factor->value) + ' ' + why);
  // Larger ids, such as 1001, are common for a single broker.
  if (id >= 2 && id <= 9) draft.Refuse(IdSetting(draft), std::format("{} {}", id, why));
}

// A container sees only its own settings, and those name the other brokers only if each is a controller too.
void CheckKnowsCluster(Draft& draft, const std::vector<config::Peer>& voters, std::optional<uint64_t> id) {
  const Setting* const roles = draft.settings.Find("process.roles");
  if (roles != nullptr && (!HasRole(draft, "broker") || !HasRole(draft, "controller"))) {
    draft.Refuse(
        roles,
        std::format("{} is not broker,controller, and every node of chronik is both; remove the controllers, and {}",
                    Quoted(roles->value), kNameAllBrokers));
  } else if (voters.empty()) {
    CheckAlone(draft, id.value_or(1));
  } else if (!id && voters.size() > 1) {
    draft.Refuse(VotersSetting(draft), "needs node.id");
  } else if (id && std::ranges::count(voters, *id, &config::Peer::id) == 0) {
    draft.Refuse(VotersSetting(draft), std::format("lacks this node, {}; {}", *id, kNameAllBrokers));
  }
}

// chronik has no node 0. All nodes have the same peers, and so choose the same substitute.
uint64_t SubstituteForZero(const std::vector<config::Peer>& peers) {
  uint64_t id = 1;
  while (std::ranges::count(peers, id, &config::Peer::id) != 0) ++id;
  return id;
}

// The port of Kafka's controllers carries the traffic between nodes.
void TranslatePeers(Draft& draft, const std::vector<config::Peer>& peers, const config::Peer& self) {
  config::HostPort listen{"0.0.0.0", self.rpc_address.port};
  if (!draft.controller_listeners.empty()) listen = draft.controller_listeners.front().listen;
  if (draft.inputs.met) listen.host = draft.InterBrokerListener()->listen.host;
  // Kafka's followers need not be reachable, so a wrong port goes unnoticed there. At one address no port is mapped.
  if (listen.host == self.rpc_address.host) listen.port = self.rpc_address.port;
  draft.values["cluster.enabled"] = true;
  draft.values["cluster.peers.nodes"] = peers;
  draft.values["broker.rpc_listen"] = draft.place ? draft.place->rpc_listen : listen;
  draft.nodes = peers.size();
  draft.Note(Outcome::kTranslated, VotersSetting(draft), "cluster.peers.nodes");
}

}  // namespace

bool HasRole(const Draft& draft, const std::string& role) {
  const Setting* const roles = draft.settings.Find("process.roles");
  return roles != nullptr ? std::ranges::count(Items(ToLower(roles->value)), role) != 0 : role == "broker";
}

std::optional<uint64_t> NodeIdOf(Draft& draft) {
  const Setting* const setting = IdSetting(draft);
  // With -1, ZooKeeper hands out an id.
  if (setting == nullptr || setting->value == "-1") return std::nullopt;
  const std::optional<uint64_t> id = KafkaNodeId(setting->value);
  if (!id) draft.Refuse(setting, Quoted(setting->value) + " is not a node id");
  return id;
}

std::vector<config::Peer> VotersOf(Draft& draft) {
  const Setting* const setting = VotersSetting(draft);
  std::vector<config::Peer> voters;
  if (setting == nullptr) return voters;
  for (const std::string& item : Items(setting->value)) {
    const std::optional<config::Peer> voter = ParseVoter(item, setting->name == "initial.controllers");
    if (voter && std::ranges::count(voters, voter->id, &config::Peer::id) == 0) {
      voters.push_back(*voter);
    } else {
      draft.Refuse(setting, Quoted(item) + " is not ID@HOST:PORT with an id of its own");
    }
  }
  return voters;
}

void TranslateIdentity(Draft& draft) {
  const std::optional<Met>& met = draft.inputs.met;
  if (met) draft.settings.Imply({"controller.quorum.voters", met->voters, "in ZooKeeper: " + Printable(met->voters)});
  for (const char* name :
       {"node.id", "broker.id", "process.roles", "controller.quorum.voters", "initial.controllers",
        "no.initial.controllers", "controller.quorum.bootstrap.servers", "inter.broker.listener.name",
        "security.inter.broker.protocol", "sasl.mechanism.inter.broker.protocol", "sasl.mechanism.controller.protocol"})
    draft.Note(Outcome::kNeedless, draft.settings.Take(name));
  const std::optional<uint64_t> given = met ? met->id : NodeIdOf(draft);
  std::vector<config::Peer> peers = draft.place ? draft.place->peers : VotersOf(draft);
  if (!draft.place) CheckKnowsCluster(draft, peers, given);

  const uint64_t substitute = SubstituteForZero(peers);
  for (config::Peer& peer : peers) peer.id = peer.id == 0 ? substitute : peer.id;
  const uint64_t id = given == 0U ? substitute : given.value_or(peers.empty() ? 1 : peers.front().id);
  draft.values["cluster.node_id"] = draft.result.node_id = static_cast<int64_t>(id);
  draft.Note(Outcome::kTranslated, IdSetting(draft),
             given == 0U ? std::format("cluster.node_id; ids begin at 1, so clients see node 0 as broker {}", id)
                         : "cluster.node_id");
  const auto self = std::ranges::find(peers, id, &config::Peer::id);
  if (peers.size() > 1 && self != peers.end()) TranslatePeers(draft, peers, *self);
  // A single replica is never out of sync.
  if (draft.nodes == 1) draft.Note(Outcome::kNeedless, draft.settings.Take("unclean.leader.election.enable"));
}

// Kafka's default of one replica would lose records with any disk, so a cluster that can have three gets them.
void TranslateReplication(Draft& draft) {
  constexpr int64_t kSafeReplicas = 3;
  const auto nodes = static_cast<int64_t>(draft.nodes);
  const int64_t in_sync =
      std::get<int64_t>(draft.values.try_emplace("cluster.min_insync_replicas", int64_t{1}).first->second);
  const int64_t wanted = std::get<int64_t>(
      draft.values.try_emplace("cluster.replication_factor", nodes >= kSafeReplicas ? kSafeReplicas : 1).first->second);
  const Setting* const factor = draft.settings.Find("default.replication.factor");
  if (wanted > nodes) {
    draft.Refuse(factor, std::format("{} needs as many brokers, and the settings name {}; lower it, or {}", wanted,
                                     nodes, kNameAllBrokers));
  } else if (wanted == 2 && nodes >= kSafeReplicas) {
    draft.Note(Outcome::kTranslated, factor, "three replicas, because two tolerate no failure here");
  }
  // chronik wants a default factor that is at least the default minimum. Kafka caps the minimum at each topic's factor.
  const int64_t possible = std::min(in_sync, nodes);
  draft.values["cluster.min_insync_replicas"] = possible;
  if (possible < in_sync) {
    draft.Note(Outcome::kTranslated, draft.settings.Find("min.insync.replicas"),
               std::format("{}, the number of nodes", possible));
  }
  if (possible <= wanted) return;
  draft.values["cluster.replication_factor"] = possible;
  draft.Note(Outcome::kTranslated, draft.settings.Find("min.insync.replicas"),
             std::format("cluster.replication_factor, which it raises to {}", possible));
}

}  // namespace chronik::from_kafka
