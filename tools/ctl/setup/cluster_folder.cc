// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/setup/cluster_folder.h"

#include <chronik/sdk/secret_file.h>

#include <format>
#include <utility>

#include "kernel/config/node_value.h"
#include "kernel/security/crypto.h"
#include "tools/ctl/command.h"

namespace chronik::ctl {
namespace {

constexpr const char* kNodeCertificateName = "node.crt";
constexpr const char* kNodeKeyName = "node.key";

// A machine may not have its advertised address: behind a NAT, or where /etc/hosts gives its name a loopback address.
std::string QuotedBindAddress(config::HostPort address) {
  if (!address.IsLoopback()) address.host = address.host.contains(':') ? "::" : "0.0.0.0";
  return config::QuoteToml(address.ToString());
}

}  // namespace

ClusterFolder::ClusterFolder(std::filesystem::path path, Authority authority, std::string secret)
    : path_(std::move(path)), authority_(std::move(authority)), secret_(std::move(secret)) {}

ClusterFolder ClusterFolder::Create(std::filesystem::path path) {
  constexpr size_t kSecretBytes = 32;
  return {std::move(path), Authority::Create(), security::EncodeBase64(SecretBytes(kSecretBytes)) + "\n"};
}

ClusterFolder ClusterFolder::Read(std::filesystem::path path) try {
  Authority authority = Authority::Read(path / "ca.pem", path / "ca.key");
  std::string secret;
  for (const std::string& line : sdk::ReadSecretLines("the secret", path / kClusterSecretName)) secret += line + "\n";
  if (secret.empty()) throw sdk::UnusableFile("the secret", path / kClusterSecretName, "the file is empty");
  return {std::move(path), std::move(authority), std::move(secret)};
} catch (const sdk::Error& error) {
  throw Failure(kUsage, error.what());
}

std::vector<PrivateFile> ClusterFolder::OwnFiles() const {
  const KeyPair pem = authority_.Pem();
  return {{AuthorityPath(), pem.certificate}, {path_ / "ca.key", pem.key}, {path_ / kClusterSecretName, secret_}};
}

PrivateFile ClusterFolder::Installer(const config::Peer& node, NodeFiles files) const {
  const KeyPair own = authority_.Issue(node.address.host);
  files.others.insert(files.others.begin(), {{"ca.pem", AuthorityPem()},
                                             {kNodeCertificateName, own.certificate},
                                             {kNodeKeyName, own.key},
                                             {kClusterSecretName, secret_}});
  return {path_ / (std::format("node-{}.sh", node.id)), InstallerScript(node, files)};
}

std::string InstalledPath(const std::string& name) { return kPackagedConfigFolder + ("/" + name); }

std::string SecureListenerLine(const config::Peer& node) {
  return "listeners = [{ name = " + config::QuoteToml(kSecureListenerName) +
         ", listen = " + QuotedBindAddress(node.address) +
         ", advertised = " + config::QuoteToml(node.address.ToString()) +
         ", tls_cert_file = " + config::QuoteToml(InstalledPath(kNodeCertificateName)) +
         ", tls_key_file = " + config::QuoteToml(InstalledPath(kNodeKeyName)) + " }]\n";
}

std::string OtherPortLines(const config::Peer& node) {
  constexpr uint16_t kHttpPort = 9644;
  std::string lines = "rpc_listen = " + QuotedBindAddress(node.rpc_address) + "\n";
  // Nodes on loopback addresses share a machine, and so cannot all have the default.
  if (node.address.IsLoopback()) lines += "http_listen = " + QuotedBindAddress({node.address.host, kHttpPort}) + "\n";
  return lines;
}

}  // namespace chronik::ctl
