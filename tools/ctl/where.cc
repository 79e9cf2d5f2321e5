// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/where.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <optional>
#include <variant>

#include "kernel/base/printable.h"
#include "kernel/config/listeners.h"
#include "kernel/config/loader.h"
#include "kernel/config/settings.h"
#include "kernel/config/source.h"
#include "kernel/protocol/generated/metadata.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/destination.h"
#include "tools/ctl/kafka_cluster.h"

namespace chronik::ctl {
namespace {

std::string AddressOfNamed(const Json::Value& cluster) {
  for (const Json::Value& member : cluster["members"]) {
    if (member["id"].asUInt64() != cluster["node_id"].asUInt64() || member["host"].asString().empty()) continue;
    return config::HostPort{member["host"].asString(), static_cast<uint16_t>(member["port"].asUInt())}.ToString();
  }
  throw Failure(kNotReachable, "the broker has not joined its cluster yet: it serves no clients");
}

// One key of the configuration; the others are not looked at, so that no plugin has to be loaded for it.
template <class T>
T Peek(const Globals& globals, const char* key, const char* other_default = nullptr) {
  config::Inputs inputs = config::ReadInputs(BrokersCommandLine(globals));
  if (other_default != nullptr) inputs.defaults[key] = other_default;
  if (!inputs.problems.empty()) throw Failure(kUsage, inputs.problems.front());
  config::Loader loader(std::move(inputs), config::ProgramSchema());
  const auto value = loader.Peek(key);
  if (!value)
    throw Failure(kUsage, std::string(key) + " is wrong in this configuration; chronikd --check-config says why");
  return std::get<T>(*value);
}

struct KafkaListener {
  std::string name;
  std::string protocol;
  std::string address;
  Destination destination = {};
};

std::string Connectable(config::HostPort address) {
  if (address.IsWildcard()) address.host = "127.0.0.1";
  return address.ToString();
}

std::vector<KafkaListener> RunningListeners(const Globals& globals) {
  const Json::Value cluster = GetAdmin(globals, "/v1/cluster");
  const std::string registered = AddressOfNamed(cluster);
  const Destination destination{cluster["cluster_id"].asString(), cluster["node_id"].asInt()};
  const Json::Value running = GetAdmin(globals, "/v1/config");
  std::vector<KafkaListener> listeners;
  for (const Json::Value& listener : running["listeners"]) {
    const auto address = config::ParseHostPort(listener["address"].asString());
    const std::string name = listener["name"].asString();
    const bool is_registered = name == config::kDefaultListenerName || !address.ok();
    listeners.push_back(
        {name, listener["protocol"].asString(), is_registered ? registered : Connectable(*address), destination});
  }
  return listeners;
}

std::vector<KafkaListener> ConfiguredListeners(const Globals& globals) {
  std::vector<KafkaListener> listeners;
  for (const config::Listener& listener : Peek<std::vector<config::Listener>>(globals, "broker.listeners")) {
    // A certificate names the advertised host.
    const bool advertised = listener.tls() && !listener.advertised.empty();
    listeners.push_back(
        {listener.name, listener.protocol, Connectable(advertised ? listener.advertised : listener.listen)});
  }
  // config::HasDefaultListener needs a complete Config, and so the plugins. A substitute default shows instead whether
  // broker.listen is set or derived from an advertised address.
  constexpr const char* kUnset = "unset.invalid:1";
  if (listeners.empty() || Peek<config::HostPort>(globals, "broker.listen", kUnset).ToString() != kUnset) {
    listeners.push_back(
        {config::kDefaultListenerName, "plaintext", Connectable(Peek<config::HostPort>(globals, "broker.listen"))});
  }
  return listeners;
}

std::pair<std::string, Destination> ChooseListener(const std::vector<KafkaListener>& listeners,
                                                   const client::ClientConfig& client) {
  std::string others;
  for (const KafkaListener& listener : listeners) {
    if (listener.protocol == client.protocol) return {listener.address, listener.destination};
    others += (others.empty() ? "" : ", ") + listener.name + " (" + listener.protocol + ") at " + listener.address;
  }
  throw Failure(kUsage, "the broker has no " + client.protocol + " listener, only " + others +
                            "; pass --client-config FILE with a security.protocol that fits, or --bootstrap");
}

bool IsInBootstrap(const std::string& bootstrap, const std::string& address) {
  const std::string list = "," + bootstrap + ",";
  const bool as_localhost = address.starts_with("127.0.0.1:") &&
                            list.find(",localhost" + address.substr(address.find(':')) + ",") != list.npos;
  return as_localhost || list.find("," + address + ",") != list.npos;
}

// Empty if no broker answers on this machine.
std::vector<KafkaListener> LocalListeners(const Globals& globals) {
  try {
    return RunningListeners(globals);
  } catch (const Failure&) {
    return {};
  }
}

// This machine's broker may advertise an address that belongs to another cluster. Its socket has to work during an
// outage and without a login, so the attempt is short, and only a proven conflict counts.
bool BootstrapNamesLocalBroker(const Globals& globals) {
  constexpr int kTimeoutSeconds = 2;
  const std::vector<KafkaListener> listeners = LocalListeners(globals);
  const auto named = std::ranges::find_if(
      listeners, [&](const KafkaListener& own) { return IsInBootstrap(globals.bootstrap, own.address); });
  if (named == listeners.end()) return false;
  Globals there = globals;
  there.destination = named->destination;
  there.timeout_s = std::min(globals.timeout_s, kTimeoutSeconds);
  try {
    AskBroker(there, [](client::KafkaConnection&) {});
  } catch (const Failure& failure) {
    return dynamic_cast<const WrongDestination*>(&failure) == nullptr;
  }
  return true;
}

void CheckBootstrapAgainstAdmin(const Globals& globals) {
  const Json::Value cluster = GetAdmin(globals, "/v1/cluster");
  protocol::MetadataRequest request;
  request.topics.emplace();
  try {
    const auto id = Ask<protocol::MetadataResponse>(globals, request).cluster_id;
    if (!cluster["cluster_id"].asString().empty() && id != cluster["cluster_id"].asString())
      throw Failure(kUsage,
                    globals.bootstrap + " belongs to another cluster than the broker at " + AdminAddress(globals));
  } catch (const SecurityFailure& failure) {
    // The admin endpoint needs no credentials, and it is where a lost password is replaced.
    std::cerr << "chronikctl: --bootstrap is not checked: " << Printable(failure.what()) << "; asking the broker at "
              << AdminAddress(globals) << "\n";
  } catch (const Failure& failure) {
    if (failure.code != kNotReachable) throw;
    std::cerr << "chronikctl: --bootstrap does not answer; asking the broker at " << AdminAddress(globals) << "\n";
  }
}

}  // namespace

bool NamesABroker(const Globals& globals) {
  return !globals.configs.empty() || !globals.data_dir.empty() || !globals.admin.empty();
}

config::CommandLine BrokersCommandLine(const Globals& globals) {
  config::CommandLine out;
  out.config_files = globals.configs;
  // The Debian package's broker, unless another one is named or keeps its data in this directory.
  constexpr const char* kPackagedConfig = "/etc/chronik/chronik.toml";
  if (!NamesABroker(globals) && ::access("chronik-data", F_OK) != 0 && ::access(kPackagedConfig, R_OK) == 0)
    out.config_files = {kPackagedConfig};
  if (!globals.data_dir.empty()) out.overrides["data-dir"] = globals.data_dir;
  if (!globals.plugin_dir.empty()) out.overrides["plugin-dir"] = globals.plugin_dir;
  return out;
}

std::string DataDirectory(const Globals& globals) {
  return std::filesystem::absolute(Peek<std::string>(globals, "broker.data_dir")).string();
}

std::string AdminAddress(const Globals& globals) {
  if (globals.admin.starts_with("http://")) return globals.admin.substr(7);
  if (!globals.admin.empty()) {
    const bool is_path = globals.admin.find('/') != std::string::npos || globals.admin.ends_with(".sock");
    return is_path ? std::filesystem::absolute(globals.admin).string() : globals.admin;
  }
  const auto admin = config::ParseAdminListen(Peek<std::string>(globals, "admin.listen"));
  if (!admin.ok()) throw Failure(kUsage, admin.error().message);
  if (!admin->enabled) throw Failure(kUsage, "admin.listen is off in this configuration");
  return admin->address.empty() ? DataDirectory(globals) + "/admin.sock" : admin->address.ToString();
}

void ChooseAdminRoute(Globals& globals, bool one_broker) {
  if (NamesABroker(globals) || (globals.bootstrap.empty() && globals.client.bootstrap_servers.empty())) {
    if (globals.broker != 0)
      throw Failure(kUsage, "--broker needs --bootstrap or a profile, and no --data-dir, --config or --admin");
    if (!globals.bootstrap.empty()) CheckBootstrapAgainstAdmin(globals);
    return;
  }
  // The socket of a broker on this machine needs no credentials.
  if (globals.broker == 0 && !globals.bootstrap.empty() && BootstrapNamesLocalBroker(globals)) return;
  // A bootstrap address may lead to any broker.
  if (one_broker && globals.broker == 0)
    throw Failure(kUsage, "this command concerns one broker; choose it with --broker NODE");
  if (globals.broker != 0) globals = KafkaCluster(globals).At(globals.broker);
  globals.remote = true;
}

std::string BootstrapServers(const Globals& globals) { return BootstrapWithDestination(globals).first; }

std::pair<std::string, Destination> BootstrapWithDestination(const Globals& globals) {
  if (!globals.dev_broker.empty()) return {globals.dev_broker, {}};
  if (!globals.bootstrap.empty()) return {globals.bootstrap, globals.destination};
  if (!NamesABroker(globals) && !globals.client.bootstrap_servers.empty())
    return {globals.client.bootstrap_servers, {}};
  // The broker that the admin commands reach may have its listeners from variables or flags.
  if (!NamesABroker(globals)) {
    if (const auto listeners = LocalListeners(globals); !listeners.empty())
      return ChooseListener(listeners, globals.client);
  }
  // The broker that was named, and not whichever listens at the usual address.
  const bool running = !globals.data_dir.empty() || !globals.admin.empty();
  return ChooseListener(running ? RunningListeners(globals) : ConfiguredListeners(globals), globals.client);
}

}  // namespace chronik::ctl
