// SPDX-License-Identifier: Apache-2.0
// The TLS and SASL settings of --client-config, under librdkafka's or Java's names.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace chronik::client {

class TokenSource;

struct ClientConfig {
  bool tls() const { return protocol.ends_with("ssl"); }
  bool sasl() const { return protocol.starts_with("sasl"); }
  // The security settings, for librdkafka.
  std::map<std::string, std::string> Properties() const;
  // Whether bootstrap.servers has this HOST:PORT. Names are not resolved.
  bool NamesServer(const std::string& address) const;

  std::string protocol = "plaintext";  // in lower case, as a listener's
  std::string ca_location;             // empty: the system's authorities
  std::string certificate_location;
  std::string key_location;
  std::string key_password;
  std::string keystore_password;
  std::string truststore_password;
  bool checks_host_name = true;
  std::string mechanism;
  std::string username;
  std::string password;
  std::shared_ptr<TokenSource> tokens;  // only with OAUTHBEARER, whose client id is the username
  std::string bootstrap_servers;
  std::string servers_mistake;  // names a line that was probably meant to set bootstrap.servers
  std::vector<std::shared_ptr<const int>> memory_files;  // the descriptors behind the locations above
};

// Failure(kUsage) names the problem and never a password. Unknown security settings are rejected; those of producers
// and consumers are the application's, and are skipped.
ClientConfig ReadClientConfig(const std::string& path);

}  // namespace chronik::client
