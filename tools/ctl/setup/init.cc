// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/setup/init.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cctype>
#include <format>
#include <memory>

#include "kernel/base/ascii.h"
#include "kernel/base/joined.h"
#include "kernel/base/printable.h"
#include "kernel/base/shell_word.h"
#include "kernel/config/node_value.h"
#include "kernel/security/crypto.h"
#include "kernel/security/users_text.h"
#include "tools/ctl/output.h"
#include "tools/ctl/passwords.h"
#include "tools/ctl/setup/cluster_folder.h"

namespace chronik::ctl {
namespace {

constexpr const char* kFirstUserName = "first-user";

struct InitOptions {
  std::string folder;
  std::vector<std::string> hosts;
  std::vector<std::string> racks;
  std::string user;
  uint16_t port = 0;
  uint16_t rpc_port = 0;  // 0: derived from `port`
};

// These names end up in paths, in properties and on command lines.
void CheckPlainName(const std::string& subject, const std::string& name) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.'; };
  if (name.empty() || std::isalnum(static_cast<unsigned char>(name.front())) == 0 ||
      !std::ranges::all_of(name, is_plain)) {
    throw Failure(kUsage,
                  std::format("{} must begin with a letter or a digit, and have only those, '-', '_' and '.', not '{}'",
                              subject, name));
  }
}

bool LooksLikeIpv4(const std::string& text) { return text.find_first_not_of("0123456789.") == std::string::npos; }

bool IsIpv4(const std::string& text) {
  in_addr address{};
  return ::inet_pton(AF_INET, text.c_str(), &address) == 1;
}

std::string CheckedHost(const std::string& host) {
  const bool is_bare_ipv6 = std::ranges::count(host, ':') > 1 && !host.starts_with('[');
  const auto address = config::ParseHostPort((is_bare_ipv6 ? "[" + host + "]" : host) + ":1");
  if (!address.ok() || address->IsWildcard() || (LooksLikeIpv4(host) && !IsIpv4(host)) || host.contains('/'))
    throw Failure(kUsage, "'" + host + "' is not the name or the IP address of a host; a port goes into --port");
  return ToLower(address->host);
}

std::vector<config::Peer> InitialNodes(const InitOptions& options) {
  if (!options.racks.empty() && options.racks.size() != options.hosts.size()) {
    throw Failure(kUsage, std::format("--racks has {} names for {} hosts", options.racks.size(), options.hosts.size()));
  }
  const int rpc_port = options.rpc_port != 0 ? options.rpc_port : options.port + config::kRpcPortDistance;
  if (rpc_port > UINT16_MAX || rpc_port == options.port)
    throw Failure(kUsage, std::format("--rpc-port must be a port other than --port, not {}", rpc_port));
  std::vector<config::Peer> nodes;
  for (const std::string& given : options.hosts) {
    config::Peer node;
    node.id = nodes.size() + 1;
    node.address = {CheckedHost(given), options.port};
    node.rpc_address = {node.address.host, static_cast<uint16_t>(rpc_port)};
    if (!options.racks.empty()) {
      node.rack = options.racks[nodes.size()];
      CheckPlainName("a rack", node.rack);
    }
    if (std::ranges::count(nodes, node.address, &config::Peer::address) != 0)
      throw Failure(kUsage, "the host " + given + " is given twice");
    if (!nodes.empty() && nodes.front().address.IsLoopback() != node.address.IsLoopback())
      throw Failure(kUsage,
                    std::format("the hosts {} and {} cannot reach each other, because one is a loopback address",
                                options.hosts.front(), given));
    nodes.push_back(std::move(node));
  }
  return nodes;
}

std::string InitialConfig(const std::vector<config::Peer>& nodes, const config::Peer& node, const std::string& user) {
  using config::QuoteToml;
  std::string text = "# Written by `chronikctl cluster init`. See chronik.toml(5).\n";
  text += "[broker]\ndata_dir = " + QuoteToml(kPackagedDataFolder) + "\n";
  text += SecureListenerLine(node) + OtherPortLines(node);
  text += std::format("\n[cluster]\nenabled = true\nnode_id = {}\n", node.id);
  text += "\n[cluster.peers]\nnodes = " + config::FormatPeers(nodes) + "\n";
  text += "\n[plugins.transport]\ntls = \"required\"\n";
  text += "secret_file = " + QuoteToml(InstalledPath(kClusterSecretName)) + "\n";
  text += "\n[security]\nauthorization = true\nsuper_users = [" + QuoteToml("User:" + user) + "]\n";
  return std::format("{}first_user_file = {}\n", text, QuoteToml(InstalledPath(kFirstUserName)));
}

// The profile has its own copy of the CA's certificate, so that the cluster's folder can be locked away.
std::vector<PrivateFile> ProfileFiles(const std::filesystem::path& path, const std::vector<config::Peer>& nodes,
                                      const ClusterFolder& folder, const std::string& user,
                                      const std::string& password) {
  const auto authority = std::filesystem::path(path).replace_extension(".ca.pem");
  // librdkafka reads the rest of the line as it is, and has no escapes.
  if (authority.string().find_first_of("\r\n") != std::string::npos)
    throw Failure(kUsage, "a profile cannot name a path with a line end: " + Printable(authority.string()));
  const std::string servers = Joined(nodes, ",", [](const config::Peer& node) { return node.address.ToString(); });
  std::string text = "bootstrap.servers=" + servers + "\nsecurity.protocol=SASL_SSL\n";
  text += "ssl.ca.location=" + authority.string() + "\nsasl.mechanism=SCRAM-SHA-512\n";
  text += "sasl.username=" + user + "\nsasl.password=" + password + "\n";
  return {{path, text}, {authority, folder.AuthorityPem()}};
}

int InitCluster(const Globals& globals, const InitOptions& options) {
  constexpr size_t kPasswordBytes = 24;
  if (NamesABroker(globals))
    throw Failure(kUsage, "this command reads no broker's files, and takes no --config, --data-dir or --admin");
  std::filesystem::path path = std::filesystem::path(options.folder).lexically_normal();
  if (!path.has_filename()) path = path.parent_path();
  const std::string profile = path.filename();
  CheckPlainName("the folder's name", profile);
  if (IsIpv4(profile)) throw Failure(kUsage, "the first argument is a new folder, not the host " + profile);
  CheckPlainName("--user", options.user);
  const std::vector<config::Peer> nodes = InitialNodes(options);
  if (nodes.size() < 3) Warn("a cluster of fewer than three nodes tolerates no failure");

  const ClusterFolder folder = ClusterFolder::Create(path);
  const std::string password = security::EncodeBase64(SecretBytes(kPasswordBytes), security::Base64::kUrl);
  const std::string hashes = security::FormatUser(HashPassword(options.user, password));
  const std::filesystem::path profile_path = NewProfilePath(profile);
  std::vector<PrivateFile> files = folder.OwnFiles();
  std::ranges::move(ProfileFiles(profile_path, nodes, folder, options.user, password), std::back_inserter(files));
  Json::Value out;
  out["folder"] = path.string();
  out["profile"] = profile;
  out["profile_file"] = profile_path.string();
  std::string text = std::format("wrote the folder {} and the profile {}; now run:\n", Printable(path.string()),
                                 Printable(profile_path.string()));
  for (const config::Peer& node : nodes) {
    files.push_back(folder.Installer(node, {InitialConfig(nodes, node, options.user), {{kFirstUserName, hashes}}}));
    Json::Value& one = out["nodes"].append(Json::Value());
    one["node"] = Json::UInt64(node.id);
    one["address"] = node.address.ToString();
    one["installer"] = files.back().path.string();
    text += "  " + InstallCommand(node, files.back().path) + "\n";
  }
  WritePrivateFiles(files);
  return PrintOutcome(globals, out,
                      std::format("{}  chronikctl --profile {} cluster check --wait", text, ShellWord(profile)));
}

}  // namespace

void AddClusterInit(CLI::App* cluster, const LinePtr& line) {
  const auto options = std::make_shared<InitOptions>();
  CLI::App* const init =
      LocalCommand(cluster, "init",
                   "Writes the files of a new cluster with TLS, logins and ACLs: an installer for each host, and the "
                   "profile of the first user",
                   line, [options](Line& l) { return InitCluster(l.globals, *options); });
  init->add_option("folder", options->folder, "A new folder for the keys and the installers; it names the profile")
      ->required()
      ->type_name("DIR");
  init->add_option("hosts", options->hosts, "The names or IP addresses by which clients reach nodes 1, 2, and so on")
      ->required()
      ->type_name("HOST");
  init->add_option("--racks", options->racks, "The rack of each host")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("NAME,NAME");
  init->add_option("--user", options->user, "The first user, who may do everything")
      ->default_val("admin")
      ->type_name("NAME");
  init->add_option("--port", options->port, "The port for clients")
      ->check(CLI::Range(1, int{UINT16_MAX}))
      ->default_val(9093)
      ->type_name("PORT");
  init->add_option("--rpc-port", options->rpc_port, "The port for other nodes; else --port + 10000")
      ->check(CLI::Range(1, int{UINT16_MAX}))
      ->type_name("PORT");
}

void AddFromOption(CLI::App* add, AddOptions* options) {
  add->add_option("--from", options->from,
                  "The folder of `cluster init`. Writes the node's installer there, with a certificate of its own")
      ->check(CLI::ExistingDirectory)
      ->excludes("--out")
      ->type_name("DIR");
}

}  // namespace chronik::ctl
