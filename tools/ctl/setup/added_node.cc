// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/setup/added_node.h"

#include <chrono>
#include <format>
#include <utility>

#include "tools/client/kafka_connection.h"
#include "tools/ctl/output.h"
#include "tools/ctl/setup/cluster_folder.h"

namespace chronik::ctl {
namespace {

// The folder in which the other node's installer has put its files, as the beginning of a TOML string.
std::string QuotedFolderOf(const Json::Value& running) {
  const std::string ending = std::string("/") + kClusterSecretName + "\"";
  for (const Json::Value& setting : running["settings"]) {
    const std::string value = setting["value"].asString();
    if (setting["key"] == "plugins.transport.secret_file" && value.ends_with(ending))
      return value.substr(0, value.size() - ending.size() + 1);
  }
  throw Failure(kUsage, std::string("--from is for a cluster that `cluster init` has set up, but the broker's "
                                    "plugins.transport.secret_file is not a ") +
                            kClusterSecretName);
}

std::string SecureAddressOf(const Json::Value& running) {
  for (const Json::Value& listener : running["listeners"]) {
    if (listener["name"] == kSecureListenerName) return listener["address"].asString();
  }
  throw Failure(kUsage, std::string("--from is for a cluster that `cluster init` has set up, but the broker has no "
                                    "listener ") +
                            kSecureListenerName);
}

void CheckAuthorityOfCluster(const Globals& globals, const ClusterFolder& folder, const std::string& address) try {
  client::ClientConfig client;
  client.protocol = "ssl";
  client.ca_location = folder.AuthorityPath();
  client.checks_host_name = false;
  const client::KafkaConnection connection(address, client,
                                           std::chrono::steady_clock::now() + std::chrono::seconds(globals.timeout_s));
} catch (const client::UntrustedCertificate&) {
  throw Failure(kUsage, std::format("{} has not signed the certificate of {}; is that the folder of another cluster?",
                                    folder.AuthorityPath().string(), address));
} catch (const Failure& failure) {
  Warn(std::format("cannot tell whether --from names the folder of this cluster: {}: {}", address, failure.what()));
}

}  // namespace

std::string AddedNodeAddresses(const Json::Value& running, const config::Peer& node,
                               const std::string& moved_listeners) {
  if (running["listeners"].size() == 1) return SecureListenerLine(node) + OtherPortLines(node);
  Warn("the cluster has further listeners; check their addresses and files in the installer");
  return moved_listeners + OtherPortLines(node);
}

std::string WriteAddedNode(const Globals& globals, const std::string& folder_path, const Json::Value& running,
                           const config::Peer& node, std::string config) {
  const ClusterFolder folder = ClusterFolder::Read(folder_path);
  const std::string theirs = QuotedFolderOf(running);
  CheckAuthorityOfCluster(globals, folder, SecureAddressOf(running));
  const std::string own = '"' + InstalledPath("");
  for (size_t at = config.find(theirs); at != std::string::npos; at = config.find(theirs, at + own.size()))
    config.replace(at, theirs.size(), own);
  const PrivateFile installer = folder.Installer(node, {std::move(config), {}});
  WritePrivateFiles({installer});
  return installer.path;
}

}  // namespace chronik::ctl
