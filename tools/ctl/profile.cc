// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/profile.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <format>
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
  throw Failure(kUsage, std::format("there is no profile {}/{}.properties{}", ProfileDirectory(), profile,
                                    config::Suggestion(profile, names)));
}

constexpr std::string_view kLocalServers = "local";

bool NamesRemoteServers(const client::ClientConfig& client) {
  return !client.bootstrap_servers.empty() && client.bootstrap_servers != kLocalServers;
}

client::ClientConfig ReadProfile(const std::string& profile) {
  const std::string path = ProfilePath(profile);
  client::ClientConfig client = client::ReadClientConfig(path);
  // Released charts write this profile without an address.
  if (path == "/etc/chronik/pod.properties" && client.bootstrap_servers.empty() && client.servers_mistake.empty())
    client.bootstrap_servers = kLocalServers;
  return client;
}

// Whether the profile is proven to name another cluster than that of this machine's broker. The admin socket has to
// work during an outage and without a login, so the attempt is short, and its failure is only a warning.
bool IsOfAnotherCluster(const Globals& globals, const std::string& profile) try {
  constexpr int kTimeoutSeconds = 2;
  Globals there = globals;
  there.client = ReadProfile(profile);
  if (!NamesRemoteServers(there.client)) return false;
  there.bootstrap = there.client.bootstrap_servers;
  there.timeout_s = std::min(globals.timeout_s, kTimeoutSeconds);
  const std::string own = GetAdmin(globals, "/v1/cluster")["cluster_id"].asString();
  if (own.empty()) throw Failure(kNotReachable, "the broker has not joined its cluster yet");
  protocol::MetadataRequest request;
  request.topics.emplace();
  return Ask<protocol::MetadataResponse>(there, request).cluster_id != own;
} catch (const Failure& failure) {
  Warn(std::format("using this machine's broker, which may not be in the cluster of profile '{}': {}", profile,
                   failure.what()));
  return false;
}

// For a command that falls back to this machine's broker, because neither an option nor `client` names one. `client` is
// from `file`, or else from `profile`.
void CheckFallback(const Globals& globals, const client::ClientConfig& client, const std::string& file,
                   const std::string& profile) {
  if (!client.servers_mistake.empty()) throw Failure(kUsage, client.servers_mistake);
  if (profile.empty()) return;
  if (file.empty()) {
    throw Failure(
        kUsage,
        ProfilePath(profile) +
            " names no cluster; add bootstrap.servers=HOST:PORT, or bootstrap.servers=local for this machine's broker");
  }
  if (IsOfAnotherCluster(globals, profile)) {
    throw Failure(kUsage, std::format("{} has no bootstrap.servers, and replaces CHRONIKCTL_PROFILE={}, which names "
                                      "another cluster; add --bootstrap or --data-dir",
                                      file, profile));
  }
}

}  // namespace

client::ClientConfig ChooseClientConfig(const Globals& globals, const std::string& file, const std::string& profile) {
  const std::string name = profile.empty() ? Variable("CHRONIKCTL_PROFILE") : profile;
  client::ClientConfig client;
  if (!file.empty() || !name.empty()) client = file.empty() ? ReadProfile(name) : client::ReadClientConfig(file);

  if (globals.bootstrap.empty() && NamesABroker(globals)) {
    if (!profile.empty() && IsOfAnotherCluster(globals, profile))
      throw Failure(kUsage, std::format("--profile {} names another cluster than the broker at {}", profile,
                                        AdminAddress(globals)));
  } else if (globals.bootstrap.empty()) {
    // An unset variable in a script must lead neither to this machine's broker nor to the shell's profile.
    const bool named_by_option = !client.bootstrap_servers.empty() && !(file.empty() && profile.empty());
    if (!globals.empty_options.empty() && !named_by_option)
      throw Failure(kUsage,
                    *globals.empty_options.begin() + " must not be empty, unless another option names the broker");
    if (client.bootstrap_servers.empty()) CheckFallback(globals, client, file, name);
  }
  if (client.bootstrap_servers == kLocalServers) client.bootstrap_servers.clear();
  return client;
}

std::string NewProfilePath(const std::string& profile) {
  if (Variable("XDG_CONFIG_HOME").empty() && Variable("HOME").empty())
    throw Failure(kUsage, "there is no folder for the profile, because neither HOME nor XDG_CONFIG_HOME is set");
  if (const auto known = Profiles(); known.contains(profile))
    throw Failure(kFailed, known.at(profile) + " exists; nothing is written");
  return std::filesystem::absolute(ProfileDirectory() + "/" + profile + ".properties").string();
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
