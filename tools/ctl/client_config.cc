// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/client_config.h"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <utility>
#include <vector>

#include "kernel/config/nearest.h"
#include "kernel/config/text.h"
#include "tools/ctl/command.h"

namespace chronik::ctl {
namespace {

constexpr auto kClientProperties = std::to_array<std::pair<std::string_view, std::string ClientConfig::*>>({
    {"security.protocol", &ClientConfig::protocol},
    {"ssl.ca.location", &ClientConfig::ca_location},
    {"ssl.certificate.location", &ClientConfig::certificate_location},
    {"ssl.key.location", &ClientConfig::key_location},
    {"ssl.key.password", &ClientConfig::key_password},
    {"sasl.mechanism", &ClientConfig::mechanism},
    {"sasl.mechanisms", &ClientConfig::mechanism},
    {"sasl.username", &ClientConfig::username},
    {"sasl.password", &ClientConfig::password},
    {"bootstrap.servers", &ClientConfig::bootstrap_servers},
});

void SetClientProperty(std::string_view line, const std::string& where, ClientConfig& client) {
  const size_t equals = line.find('=');
  if (equals == std::string_view::npos || line.find('\0') != std::string_view::npos)
    throw Failure(kUsage, where + ": the line is not KEY=VALUE");
  const std::string key(config::Trim(line.substr(0, equals)));
  std::vector<std::string> known;
  for (const auto& [name, member] : kClientProperties) {
    known.emplace_back(name);
    if (name != key) continue;
    // White space may be part of a password.
    const std::string_view value = line.substr(equals + 1);
    client.*member = key.ends_with(".password") ? value : config::Trim(value);
    return;
  }
  throw Failure(kUsage, where + ": unsupported property '" + key + "'" + config::Suggestion(key, known));
}

void CheckClientConfig(const ClientConfig& client, const std::string& path) {
  const auto require = [&path](bool holds, const std::string& problem) {
    if (!holds) throw Failure(kUsage, path + ": " + problem);
  };
  const std::string& protocol = client.protocol;
  require(protocol == "plaintext" || protocol == "ssl" || protocol == "sasl_plaintext" || protocol == "sasl_ssl",
          "security.protocol must be plaintext, ssl, sasl_plaintext or sasl_ssl, not '" + protocol + "'");
  for (const auto& [name, member] : kClientProperties) {
    const std::string key(name);
    const std::string& value = client.*member;
    if (value.empty()) continue;
    // Ignoring these would send in clear text what the user meant to protect.
    require((client.tls() || !key.starts_with("ssl.")) && (client.sasl() || !key.starts_with("sasl.")),
            key + " has no effect with security.protocol=" + protocol);
    if (key.ends_with(".location") && ::access(value.c_str(), R_OK) != 0) {
      const std::string why = std::strerror(errno);
      require(false, key + ": cannot read " + value + ": " + why);
    }
  }
  require(client.certificate_location.empty() == client.key_location.empty(),
          "ssl.certificate.location and ssl.key.location must be set together");
  if (!client.sasl()) return;
  require(client.mechanism == "PLAIN" || client.mechanism == "SCRAM-SHA-256" || client.mechanism == "SCRAM-SHA-512",
          "sasl.mechanism must be PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512, not '" + client.mechanism + "'");
  require(!client.username.empty() && !client.password.empty(), protocol + " needs sasl.username and sasl.password");
}

}  // namespace

std::map<std::string, std::string> ClientConfig::Properties() const {
  std::map<std::string, std::string> properties;
  for (const auto& [name, member] : kClientProperties) {
    if (member != &ClientConfig::bootstrap_servers && !(this->*member).empty()) properties.emplace(name, this->*member);
  }
  if (tls()) properties["ssl.endpoint.identification.algorithm"] = "https";  // not the default before librdkafka 2.0
  return properties;
}

ClientConfig ReadClientConfig(const std::string& path) {
  std::ifstream file(path);
  ClientConfig client;
  std::string line;
  for (int number = 1; std::getline(file, line); ++number) {
    if (line.ends_with('\r')) line.pop_back();
    const std::string_view content = config::Trim(line);
    if (!content.empty() && !content.starts_with('#'))
      SetClientProperty(line, path + ":" + std::to_string(number), client);
  }
  if (!file.eof()) {
    const std::string why = std::strerror(errno);
    throw Failure(kUsage, "cannot read --client-config " + path + ": " + why);
  }
  client.protocol = config::ToLower(client.protocol);
  CheckClientConfig(client, path);
  return client;
}

}  // namespace chronik::ctl
