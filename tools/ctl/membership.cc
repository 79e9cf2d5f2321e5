// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/membership.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <map>

#include "kernel/config/node_value.h"
#include "kernel/config/peers.h"
#include "kernel/config/schema.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/output.h"
#include "tools/ctl/setup/added_node.h"
#include "tools/ctl/setup/installer.h"

namespace chronik::ctl {
namespace {

// --- the configuration of a new node

config::HostPort Address(const std::string& text, const std::string& option) {
  auto address = config::ParseHostPort(text);
  if (!address.ok()) throw Failure(kUsage, option + ": " + address.error().message);
  return *std::move(address);
}

// As the members of a running cluster say of themselves.
std::vector<config::Peer> PeersOf(const Json::Value& cluster) {
  std::vector<config::Peer> peers;
  for (const Json::Value& member : cluster["members"]) {
    if (!member["registered"].asBool() || member["leaving"].asBool()) continue;
    const auto rpc = config::ParseHostPort(member["rpc_address"].asString());
    if (!rpc.ok()) {
      throw Failure(kFailed, "node " + member["id"].asString() +
                                 " does not say where other nodes reach it: is it a node of a cluster?");
    }
    peers.push_back({member["id"].asUInt64(),
                     {member["host"].asString(), static_cast<uint16_t>(member["port"].asUInt())},
                     *rpc,
                     member["rack"].asString(),
                     member["datacenter"].asString()});
  }
  return peers;
}

config::Peer NewPeer(const AddOptions& options) {
  config::Peer peer;
  peer.id = options.node;
  peer.address = Address(options.address, "--addr");
  if (!options.rpc_address.empty()) {
    peer.rpc_address = Address(options.rpc_address, "--rpc-addr");
  } else if (peer.address.port > UINT16_MAX - config::kRpcPortDistance) {
    throw Failure(kUsage, "--rpc-addr is needed: port " + std::to_string(peer.address.port) + " + " +
                              std::to_string(config::kRpcPortDistance) + " is no port");
  } else {
    peer.rpc_address = peer.address;
    peer.rpc_address.port = static_cast<uint16_t>(peer.address.port + config::kRpcPortDistance);
  }
  peer.rack = options.rack;
  peer.datacenter = options.datacenter;
  for (const config::HostPort& address : {peer.address, peer.rpc_address}) {
    if (address.port == 0 || address.IsWildcard())
      throw Failure(kUsage, address.ToString() + " is no address that others can connect to");
  }
  return peer;
}

void RefuseInUse(const Json::Value& cluster, const config::Peer& peer) {
  for (const Json::Value& member : cluster["members"]) {
    const std::string id = member["id"].asString();
    if (member["id"].asUInt64() == peer.id) throw Failure(kFailed, "node id " + id + " is in use");
    for (const config::HostPort& address : {peer.address, peer.rpc_address}) {
      const std::string theirs = member["host"].asString() + ":" + member["port"].asString();
      if (address.ToString() == theirs || address.ToString() == member["rpc_address"].asString())
        throw Failure(kFailed, "node " + id + " has the address " + address.ToString());
    }
  }
}

using Sections = std::map<std::string, std::string>;  // their lines, by name

// The settings of the broker that was asked, except its own.
void AddSharedSettings(const Json::Value& settings, Sections& sections) {
  for (const Json::Value& setting : settings) {
    const std::string name = setting["key"].asString();
    config::OptionSpec spec;
    spec.section = name.substr(0, name.rfind('.'));
    spec.key = name.substr(name.rfind('.') + 1);
    if (setting["default"].asBool() || name == "broker.listeners" || setting["scope"] == "node") continue;
    const std::string line = spec.key + " = " + setting["value"].asString();
    const bool secret = line.find("***") != std::string::npos;
    if (secret) std::cerr << "chronikctl: " << name << " holds a secret; fill it in\n";
    sections[spec.section] += (secret ? "# Fill in the secret: " : "") + line + "\n";
  }
}

// The named listeners of the broker that was asked, moved to the new node's host; without any, the plain listener.
std::string ListenerLine(const Json::Value& cluster, const Json::Value& settings, const config::Peer& peer) {
  std::string listeners;
  for (const Json::Value& setting : settings) {
    if (setting["key"] == "broker.listeners" && !setting["default"].asBool()) listeners = setting["value"].asString();
  }
  if (listeners.empty() || listeners == "[]") return "listen = \"" + peer.address.ToString() + "\"\n";
  const auto up_to_port = [](const config::HostPort& address) {
    const std::string text = address.ToString();
    return '"' + text.substr(0, text.rfind(':') + 1);
  };
  const std::string own = up_to_port(peer.address);
  for (const config::Peer& member : PeersOf(cluster)) {
    const std::string theirs = up_to_port(member.address);
    for (size_t at = listeners.find(theirs); at != std::string::npos; at = listeners.find(theirs, at + own.size()))
      listeners.replace(at, theirs.size(), own);
  }
  return "# Check these addresses and files: they are another node's, with this node's host.\nlisteners = " +
         listeners + "\n";
}

// Machines of one cluster are usually laid out alike, and the default is relative to the working directory.
std::string DataDirectoryLine(const Json::Value& settings) {
  for (const Json::Value& setting : settings) {
    if (setting["key"] == "broker.data_dir" && setting["value"].asString().starts_with("\"/"))
      return "# The path that another node uses; --data-dir overrides it.\ndata_dir = " + setting["value"].asString() +
             "\n";
  }
  return "";
}

void AddDatacenter(const Json::Value& cluster, const Json::Value& settings, const config::Peer& peer,
                   Sections& sections) {
  const bool needed =
      std::ranges::any_of(PeersOf(cluster), [](const auto& other) { return !other.datacenter.empty(); });
  if (needed && peer.datacenter.empty())
    throw Failure(kUsage, "--datacenter is needed: the cluster's nodes are in datacenters");
  if (!peer.datacenter.empty())
    sections["cluster.datacenters"] = "local = " + config::QuoteToml(peer.datacenter) + "\n";
  // A new node must name the mode, which a cluster of an earlier release may have by default.
  for (const Json::Value& setting : settings) {
    if (needed && setting["key"] == "cluster.datacenters.replication_mode" && setting["default"].asBool())
      sections["cluster.datacenters"] += "replication_mode = " + setting["value"].asString() + "\n";
  }
}

std::string ConfigOf(const Json::Value& cluster, const Json::Value& settings, const config::Peer& peer,
                     const std::string& addresses) {
  std::vector<config::Peer> peers = PeersOf(cluster);
  std::string others;
  for (const config::Peer& other : peers) others += (others.empty() ? "" : ", ") + std::to_string(other.id);
  peers.push_back(peer);
  Sections sections{{"broker", addresses + DataDirectoryLine(settings)},
                    {"cluster", "enabled = true\nnode_id = " + std::to_string(peer.id) + "\n"},
                    {"cluster.peers", "nodes = " + config::FormatPeers(peers) + "\n"}};
  AddDatacenter(cluster, settings, peer, sections);
  AddSharedSettings(settings, sections);
  std::string text = "# Node " + std::to_string(peer.id) + " of cluster " + cluster["cluster_id"].asString() +
                     ", whose members are nodes " + others +
                     ".\n# chronikd --config THIS_FILE --data-dir AN_EMPTY_DIRECTORY\n";
  for (const auto& [name, lines] : sections) text.append("[").append(name).append("]\n").append(lines);
  return text;
}

void WriteNew(const std::string& file, const std::string& text) {
  if (std::filesystem::exists(file)) throw Failure(kFailed, file + " exists");
  std::ofstream out(file);
  out << text << std::flush;
  if (!out) throw Failure(kFailed, file + " cannot be written");
}

// --- waiting

// A member as one broker sees it now; null: it is none.
Json::Value Member(const Globals& globals, uint64_t node) {
  const Json::Value cluster = GetAdmin(globals, "/v1/cluster");
  for (const Json::Value& member : cluster["members"]) {
    if (member["id"].asUInt64() == node && member["registered"].asBool()) return member;
  }
  return {};
}

size_t HeldBy(const Globals& globals, uint64_t node) {
  size_t held = 0;
  const Json::Value said = GetAdmin(globals, "/v1/partitions");
  for (const Json::Value& partition : said["partitions"]) {
    bool holds = false;
    for (const char* who : {"replicas", "previous"}) {
      for (const Json::Value& replica : partition[who]) holds = holds || replica.asUInt64() == node;
    }
    held += holds ? 1 : 0;
  }
  return held;
}

std::string WhatItHas(const Globals& globals, uint64_t node) {
  bool votes = false;
  const Json::Value metadata = GetAdmin(globals, "/v1/cluster")["metadata"];
  for (const char* who : {"voters", "next_voters"}) {
    for (const Json::Value& voter : metadata[who]) votes = votes || voter.asUInt64() == node;
  }
  return std::to_string(HeldBy(globals, node)) + " partitions" + (votes ? " and a vote on the metadata" : "");
}

int Say(const Globals& globals, uint64_t node, const char* field, bool value, const std::string& text) {
  if (globals.json()) {
    Json::Value out;
    out["node"] = Json::UInt64(node);
    out[field] = value;
    PrintJson(out);
  } else {
    std::cout << text << "\n";
  }
  return kOk;
}

void AskToLeave(const Globals& globals, uint64_t node, const std::string& what) {
  const AdminAnswer answer = AskAdmin(globals, "POST", "/v1/brokers/" + std::to_string(node) + "/" + what);
  if (answer.status != 200) ThrowRefused(answer);
}

}  // namespace

int ClusterAdd(const Globals& globals, const AddOptions& options) {
  const config::Peer peer = NewPeer(options);
  const Json::Value cluster = GetAdmin(globals, "/v1/cluster");
  if (!cluster["serving"].asBool()) throw Failure(kFailed, "the broker that was asked has not joined a cluster yet");
  RefuseInUse(cluster, peer);
  const Json::Value running = GetAdmin(globals, "/v1/config");
  std::string addresses = ListenerLine(cluster, running["settings"], peer);
  if (!options.from.empty()) addresses = AddedNodeAddresses(running, peer, addresses);
  const std::string text = ConfigOf(cluster, running["settings"], peer, addresses);
  Json::Value out;
  out["node"] = Json::UInt64(peer.id);
  out["cluster_id"] = cluster["cluster_id"];
  if (!options.from.empty()) {
    const std::string installer = WriteAddedNode(globals, options.from, running, peer, text);
    out["installer"] = installer;
    PrintOutcome(globals, out, "wrote the installer; now run:\n  " + InstallCommand(peer, installer));
    FlushOutput();
  } else if (!options.out.empty()) {
    WriteNew(options.out, text);
  } else if (globals.json()) {
    out["config"] = text;
    PrintJson(out);
  } else {
    std::cout << text << std::flush;
  }
  const std::string who = "node " + std::to_string(peer.id);
  if (!options.waiting.wait) return kOk;
  std::cerr << "waiting for " << who << " to join\n";
  const bool joined = WaitUntil(options.waiting, [&] { return Member(globals, peer.id)["alive"].asBool(); });
  if (!joined) throw Failure(kNotInTime, who + " has not joined yet");
  std::cerr << who << " has joined\n";
  return kOk;
}

int ClusterDecommission(const Globals& globals, const LeaveOptions& options) {
  const std::string who = "node " + std::to_string(options.node);
  AskToLeave(globals, options.node, "decommission");
  if (!options.waiting.wait) return Say(globals, options.node, "leaving", true, who + " is leaving");
  std::string said;
  const bool gone = WaitUntil(options.waiting, [&] {
    const Json::Value member = Member(globals, options.node);
    if (member.isNull()) return true;
    if (!member["leaving"].asBool()) throw Failure(kFailed, who + " stays: the decommission was called off");
    const std::string has = WhatItHas(globals, options.node);
    if (said != has) std::cerr << who << " holds " << has << "\n";
    said = has;
    return false;
  });
  if (!gone) throw Failure(kNotInTime, who + " still holds " + said + ", and goes on to leave");
  return Say(globals, options.node, "member", false, who + " is no member any more: it can be stopped");
}

int ClusterRecommission(const Globals& globals, const LeaveOptions& options) {
  AskToLeave(globals, options.node, "recommission");
  return Say(globals, options.node, "leaving", false, "node " + std::to_string(options.node) + " stays");
}

}  // namespace chronik::ctl
