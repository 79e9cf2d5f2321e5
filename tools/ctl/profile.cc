// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/profile.h"

#include <cstdlib>
#include <filesystem>
#include <map>
#include <vector>

#include "kernel/config/nearest.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/kafka_cluster.h"
#include "tools/ctl/output.h"
#include "tools/ctl/where.h"

namespace chronik::ctl {
namespace {

std::string Variable(const char* name) {
  const char* const value = std::getenv(name);
  return value != nullptr ? value : "";
}

std::string ProfileDirectory() {
  const std::string base = Variable("XDG_CONFIG_HOME");
  return (base.empty() ? Variable("HOME") + "/.config" : base) + "/chronik";
}

// The files by name. A user's own profile hides the machine's.
std::map<std::string, std::string> Profiles() {
  std::map<std::string, std::string> files;
  for (const std::string& directory : {ProfileDirectory(), std::string("/etc/chronik")}) {
    std::error_code ignored;
    for (const auto& entry : std::filesystem::directory_iterator(directory, ignored)) {
      if (entry.path().extension() == ".properties") files.emplace(entry.path().stem(), entry.path());
    }
  }
  return files;
}

std::string ProfilePath(const std::string& profile) {
  std::vector<std::string> names;
  for (const auto& [name, path] : Profiles()) {
    if (name == profile) return path;
    names.push_back(name);
  }
  throw Failure(kUsage, "there is no profile " + ProfileDirectory() + "/" + profile + ".properties" +
                            config::Suggestion(profile, names));
}

constexpr std::string_view kLocalServers = "local";

client::ClientConfig ReadProfile(const std::string& profile) {
  const std::string path = ProfilePath(profile);
  client::ClientConfig client = client::ReadClientConfig(path);
  if (!client.bootstrap_servers.empty() || !client.servers_mistake.empty()) return client;
  if (path == "/etc/chronik/pod.properties") {
    client.bootstrap_servers = kLocalServers;  // released charts write this profile without an address
  } else {
    client.servers_mistake =
        path +
        " names no cluster; add bootstrap.servers=HOST:PORT, or bootstrap.servers=local for this machine's broker";
  }
  return client;
}

void RequireSameCluster(const Globals& globals, const std::string& profile, const client::ClientConfig& client) {
  Globals there = globals;
  there.client = client;
  there.bootstrap = client.bootstrap_servers;
  protocol::MetadataRequest request;
  request.topics.emplace();
  if (Ask<protocol::MetadataResponse>(there, request).cluster_id !=
      GetAdmin(globals, "/v1/cluster")["cluster_id"].asString())
    throw Failure(kUsage,
                  "--profile " + profile + " names another cluster than the broker at " + AdminAddress(globals));
}

}  // namespace

client::ClientConfig ChooseClientConfig(const Globals& globals, const std::string& file, const std::string& profile) {
  const std::string name = profile.empty() ? Variable("CHRONIKCTL_PROFILE") : profile;
  if (file.empty() && name.empty()) return {};
  client::ClientConfig client = file.empty() ? ReadProfile(name) : client::ReadClientConfig(file);
  if (globals.bootstrap.empty() && !NamesABroker(globals) && client.bootstrap_servers.empty()) {
    if (!client.servers_mistake.empty()) throw Failure(kUsage, client.servers_mistake);
    if (!name.empty() && ReadProfile(name).bootstrap_servers != kLocalServers)
      throw Failure(kUsage, file + " has no bootstrap.servers, and replaces CHRONIKCTL_PROFILE=" + name +
                                "; add --bootstrap or --data-dir");
  }
  if (client.bootstrap_servers == kLocalServers) client.bootstrap_servers.clear();
  if (!profile.empty() && globals.bootstrap.empty() && NamesABroker(globals) && !client.bootstrap_servers.empty())
    RequireSameCluster(globals, profile, client);
  return client;
}

int ProfileList(const Globals& globals) {
  Json::Value out;
  out["profiles"] = Json::Value(Json::arrayValue);
  Table table({"PROFILE", "FILE"});
  for (const auto& [name, path] : Profiles()) {
    Json::Value& one = out["profiles"].append(Json::Value());
    one["name"] = name;
    one["file"] = path;
    table.Add({name, path});
  }
  return PrintOutcome(globals, out, table);
}

}  // namespace chronik::ctl
