// SPDX-License-Identifier: Apache-2.0
#include "tools/from_kafka/whole_cluster.h"

#include <algorithm>
#include <array>
#include <format>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "kernel/base/ascii.h"
#include "kernel/config/scope.h"
#include "kernel/security/crypto.h"
#include "tools/from_kafka/draft.h"

namespace chronik::from_kafka {
namespace {

// Kafka's controllers decide these, so a broker's file may lack them.
constexpr auto kOfControllers = std::to_array<const char*>(
    {"num.partitions", "default.replication.factor", "delete.topic.enable", "auto.leader.rebalance.enable",
     "leader.imbalance.check.interval.seconds", "unclean.leader.election.enable", "create.topic.policy.class.name",
     "alter.config.policy.class.name"});

// Whom a controller lets create topics and change configs.
struct Rights {
  bool authorizes = false;
  bool allows_without_acl = false;
  std::vector<std::string> super_users = {};
};

Rights RightsOf(const Draft& draft) {
  const auto value = [&draft](const char* name) {
    const Setting* const setting = draft.settings.Find(name);
    return setting != nullptr ? setting->value : "";
  };
  return {!value("authorizer.class.name").empty(), ToLower(value("allow.everyone.if.no.acl.found")) == "true",
          Items(value("super.users"), ';')};
}

// One of Kafka's brokers or controllers, with the settings that the other nodes' translations need.
struct Member {
  Inputs inputs;
  bool is_broker = false;
  std::optional<uint64_t> id = {};
  std::vector<config::Peer> voters = {};
  config::Listener inter_broker = {};
  std::vector<config::Listener> listeners = {};  // those of controllers too
  std::optional<config::Listener> controller = {};
  std::vector<Setting> of_controller = {};
  Rights rights = {};
};

Member Survey(const Inputs& inputs) {
  Member member{inputs};
  {
    Draft draft(inputs);
    member.is_broker = HasRole(draft, "broker");
    member.id = NodeIdOf(draft);
    member.voters = VotersOf(draft);
    member.rights = RightsOf(draft);
  }
  // A voter's entry tells the name of its machine.
  const auto self = std::ranges::find(member.voters, member.id, &config::Peer::id);
  if (self != member.voters.end()) member.inputs.host_name = [host = self->address.host] { return host; };
  Draft draft(member.inputs);
  TranslateListeners(draft);
  if (const config::Listener* const listener = draft.InterBrokerListener()) member.inter_broker = *listener;
  member.listeners = draft.listeners;
  member.listeners.insert(member.listeners.end(), draft.controller_listeners.begin(), draft.controller_listeners.end());
  if (!draft.controller_listeners.empty()) member.controller = draft.controller_listeners.front();
  for (const char* name : kOfControllers) {
    const Setting* const setting = draft.settings.Find(name);
    if (setting != nullptr && !member.is_broker) member.of_controller.push_back(*setting);
  }
  return member;
}

// Several of Kafka's processes may share a machine.
class PortPlan {
 public:
  explicit PortPlan(const std::vector<Member>& members) {
    for (const Member& member : members) {
      for (const config::Listener& listener : member.listeners)
        used_.emplace(listener.advertised.host, listener.listen.port);
    }
  }

  uint16_t Take(const std::string& host, uint16_t wanted) {
    while (!used_.emplace(host, wanted).second) ++wanted;
    return wanted;
  }

 private:
  std::set<std::pair<std::string, uint16_t>> used_;
};

// A broker that was a controller too keeps that port for the other nodes. The second address is the one to bind.
std::pair<config::HostPort, config::HostPort> RpcAddressOf(const Member& member, PortPlan& ports) {
  constexpr uint16_t kUsualRpcPort = 19092;
  const auto voter = std::ranges::find(member.voters, member.id, &config::Peer::id);
  const config::HostPort& advertised = member.inter_broker.advertised;
  if (member.controller && voter != member.voters.end()) return {voter->address, member.controller->listen};
  if (member.controller) {
    config::HostPort address = member.controller->advertised;
    if (address.IsWildcard()) address.host = advertised.host;
    return {address, member.controller->listen};
  }
  const uint16_t port = ports.Take(advertised.host, kUsualRpcPort);
  return {{advertised.host, port}, {member.inter_broker.listen.host, port}};
}

void CheckMember(Draft& draft, const Member& member, const std::vector<Member>& members) {
  const std::string path = Printable(member.inputs.properties_path);
  if (!member.id) return draft.Refuse(path, "needs node.id or broker.id");
  if (std::ranges::count(members, member.id, &Member::id) > 1)
    draft.Refuse(path, std::format("has the id {}, and so has another file", *member.id));
  // The missing voter may be a broker too.
  for (const config::Peer& voter : member.controller ? member.voters : std::vector<config::Peer>()) {
    if (std::ranges::count(members, std::optional(voter.id), &Member::id) == 0)
      draft.Refuse(path, std::format("names the voter {}, whose file is missing", voter.id));
  }
}

// One node does the work of both, so it cannot follow two files that disagree.
void TakeFromController(Draft& draft, const Member& broker, const Member& controller) {
  for (const Setting& setting : controller.of_controller) {
    draft.settings.Imply(setting);
    if (const Setting* const own = draft.settings.Find(setting.name); own->value != setting.value)
      draft.Refuse(own, "differs from " + setting.where + ", and chronik has one value for both");
  }
  const Rights& own = broker.rights;
  const Rights& theirs = controller.rights;
  const auto is_their_super_user = [&](const auto& user) { return std::ranges::count(theirs.super_users, user) != 0; };
  if (theirs.authorizes && (!own.authorizes || (own.allows_without_acl && !theirs.allows_without_acl) ||
                            !std::ranges::all_of(own.super_users, is_their_super_user))) {
    draft.Refuse(Printable(broker.inputs.properties_path),
                 "allows more than " + Printable(controller.inputs.properties_path) +
                     "; give both the same authorizer.class.name, super.users and allow.everyone.if.no.acl.found");
  }
}

// The nodes of a cluster need the same values of its settings, whereas each of Kafka's brokers goes by its own.
class SharedSettings {
 public:
  void Check(const Draft& draft, Translation& node) {
    if (node.refused()) return;
    const std::string path = Printable(draft.inputs.properties_path);
    const auto digests = config::DigestsOfClusterSettings(*LoadTranslated(draft));
    for (const auto& [key, digest] : digests) {
      const auto& [first_digest, first_path] = first_.try_emplace(key, digest, path).first->second;
      if (digest == first_digest) continue;
      node.toml.clear();
      node.findings.push_back({Outcome::kRefused, path,
                               std::string("gives ").append(key).append(" another value than ").append(first_path) +
                                   ", and all nodes need the same"});
    }
  }

 private:
  std::map<std::string, std::pair<uint32_t, std::string>> first_;  // by key: the digest, and the file that it is from
};

}  // namespace

std::vector<Translation> TranslateWholeCluster(const std::vector<Inputs>& files) {
  constexpr uint16_t kUsualHttpPort = 9644;
  std::vector<Member> members;
  members.reserve(files.size());
  for (const Inputs& inputs : files) members.push_back(Survey(inputs));
  PortPlan ports(members);
  ClusterPlace place;
  place.secret = security::EncodeBase64(security::Hmac(security::Digest::kSha256, files.front().entropy, "nodes"));
  std::map<const Member*, config::HostPort> rpc_listens;
  for (const Member& member : members) {
    if (!member.is_broker || !member.id) continue;
    const auto [address, listen] = RpcAddressOf(member, ports);
    place.peers.push_back({*member.id, member.inter_broker.advertised, address, "", ""});
    rpc_listens[&member] = listen;
  }

  std::vector<Translation> results;
  SharedSettings shared;
  for (const Member& member : members) {
    Draft draft(member.inputs);
    CheckMember(draft, member, members);
    if (!member.is_broker) {
      if (place.peers.empty()) draft.Refuse(Printable(member.inputs.properties_path), "no file is a broker's");
      draft.result.findings.push_back(
          {Outcome::kNeedless, Printable(member.inputs.properties_path) + " (a controller)", ""});
      results.push_back(std::move(draft.result));
      continue;
    }
    for (const Member& other : members) {
      if (!other.is_broker) TakeFromController(draft, member, other);
    }
    place.rpc_listen = rpc_listens[&member];
    draft.place = place;
    if (const uint16_t http = ports.Take(member.inter_broker.advertised.host, kUsualHttpPort); http != kUsualHttpPort)
      draft.values["broker.http_listen"] = config::HostPort{"127.0.0.1", http};
    shared.Check(draft, results.emplace_back(RunSteps(draft)));
  }
  return results;
}

}  // namespace chronik::from_kafka
