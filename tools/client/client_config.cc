// SPDX-License-Identifier: Apache-2.0
#include "tools/client/client_config.h"

#include <chronik/sdk/tls_credentials.h>
#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <format>
#include <sstream>
#include <utility>
#include <vector>

#include "kernel/base/ascii.h"
#include "kernel/config/nearest.h"
#include "tools/client/failure.h"
#include "tools/client/properties.h"
#include "tools/client/token_source.h"

namespace chronik::client {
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

// The names that only Java has, and aliases.
constexpr auto kOtherProperties = std::to_array<std::pair<std::string_view, std::string ClientConfig::*>>({
    {"metadata.broker.list", &ClientConfig::bootstrap_servers},
    {"ssl.truststore.location", &ClientConfig::ca_location},
    {"ssl.truststore.password", &ClientConfig::truststore_password},
    {"ssl.keystore.password", &ClientConfig::keystore_password},
});
constexpr auto kInlinePem = std::to_array<std::pair<std::string_view, std::string ClientConfig::*>>({
    {"ssl.truststore.certificates", &ClientConfig::ca_location},
    {"ssl.keystore.certificate.chain", &ClientConfig::certificate_location},
    {"ssl.keystore.key", &ClientConfig::key_location},
});
// The format of a file is detected, and listeners offer only TLS 1.2 and 1.3.
constexpr auto kNeedlessProperties = std::to_array<std::string_view>(
    {"ssl.truststore.type", "ssl.keystore.type", "ssl.protocol", "ssl.enabled.protocols"});

// The path of a file in memory that lasts as long as `owner` or a copy of it.
std::string MemoryFile(ClientConfig& owner, const std::string& content) {
  const int file = ::memfd_create("tls", MFD_CLOEXEC);
  if (file >= 0)
    owner.memory_files.emplace_back(new int(file), [](const int* open) {
      ::close(*open);
      delete open;
    });
  if (file < 0 || ::write(file, content.data(), content.size()) != std::ssize(content))
    throw Failure(kFailed, std::string("cannot keep a TLS file in memory: ") + std::strerror(errno));
  return std::format("/proc/self/fd/{}", file);
}

// Java's continued lines leave PEM on one line.
std::string WithPemLines(std::string pem) {
  constexpr std::string_view kDashes = "-----";
  bool opens = true;
  for (size_t at = pem.find(kDashes); at != std::string::npos;
       at = pem.find(kDashes, at + kDashes.size()), opens = !opens) {
    if (opens && at > 0 && pem[at - 1] != '\n') pem.insert(at++, "\n");
    if (!opens && pem[at + kDashes.size()] != '\n') pem.insert(at + kDashes.size(), "\n");
  }
  return pem;
}

std::string ClientConfig::* MemberNamed(const auto& table, std::string_view key) {
  const auto row = std::ranges::find_if(table, [key](const auto& each) { return each.first == key; });
  return row != table.end() ? row->second : nullptr;
}

void RefuseIfAboutSecurity(const std::string& key, const std::string& where) {
  if (std::ranges::count(kNeedlessProperties, key) != 0) return;
  std::vector<std::string> known;
  for (const auto& [name, member] : kClientProperties) known.emplace_back(name);
  // Skipping a misspelt security.protocol would connect in clear text.
  const auto is_meant = [&key](const std::string& name) {
    return name != "bootstrap.servers" && config::EditDistance(key, name) <= 2;
  };
  if (key.starts_with("ssl.") || key.starts_with("sasl.") || key.starts_with("sec") ||
      std::ranges::any_of(known, is_meant))
    throw Failure(kUsage, std::format("{}: unsupported property '{}'{}", where, key, config::Suggestion(key, known)));
}

bool ResemblesServersKey(const std::string& key) {
  const std::string lower = ToLower(key);
  if (lower.ends_with(".ms")) return false;  // such as metadata.recovery.rebootstrap.trigger.ms
  return lower.find("bootstrap") != std::string::npos || lower.ends_with("servers") || lower.ends_with("brokers") ||
         !config::NearestName(key, {"bootstrap.servers"}).empty() ||
         config::EditDistance(key, "metadata.broker.list") <= 3;
}

void SetClientProperty(const Property& property, const std::string& where, ClientConfig& client) {
  const std::string& key = property.key;
  if (key.empty()) throw Failure(kUsage, where + ": the line is not KEY=VALUE");
  if (ResemblesServersKey(key))
    client.servers_mistake =
        std::format("{}: '{}{}", where, key,
                    property.java.empty() ? "' is empty" : "' is unknown; did you mean 'bootstrap.servers'?");
  if (key == "bootstrap.servers") {
    client.bootstrap_servers = property.java;
  } else if (const auto own = MemberNamed(kClientProperties, key)) {
    // White space may be part of a password.
    client.*own = key.ends_with(".password") ? property.literal : std::string(Trim(property.literal));
  } else if (const auto other = MemberNamed(kOtherProperties, key)) {
    client.*other = property.java;
  } else if (const auto pem = MemberNamed(kInlinePem, key)) {
    client.*pem = MemoryFile(client, WithPemLines(property.java));
  } else if (key == "ssl.keystore.location") {
    client.certificate_location = client.key_location = property.java;
  } else if (key == "sasl.jaas.config") {
    auto options = JaasOptions(property.java);
    client.username = options["username"];
    client.password = options["password"];
  } else if (key == "ssl.endpoint.identification.algorithm") {
    client.checks_host_name = !property.java.empty() && property.java != "none";
  } else {
    RefuseIfAboutSecurity(key, where);
  }
}

// libcurl and librdkafka then read the same plain PEM, whatever the files were.
void ConvertTlsFiles(ClientConfig& client) {
  std::error_code ignored;
  if (!client.ca_location.empty() && !std::filesystem::is_directory(client.ca_location, ignored)) {
    const sdk::TlsObjects authorities("ssl.ca.location", client.ca_location, client.truststore_password);
    client.ca_location = MemoryFile(client, sdk::ToPem(authorities.certificates()));
  }
  if (client.certificate_location.empty()) return;
  const std::string& password = client.keystore_password.empty() ? client.key_password : client.keystore_password;
  const sdk::TlsObjects own("ssl.certificate.location", client.certificate_location, password);
  const sdk::TlsObjects keys("ssl.key.location", client.key_location, password);
  const sdk::Certificates chain = sdk::ChainOf(keys.key().get(), own.certificates());
  if (chain.empty()) throw keys.Unusable("it is not the key of the certificate");
  client.certificate_location = client.key_location = MemoryFile(client, sdk::ToPem(chain, keys.key().get()));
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
      require(false, std::format("{}: cannot read {}: {}", key, value, why));
    }
  }
  require(client.certificate_location.empty() == client.key_location.empty(),
          "ssl.certificate.location and ssl.key.location must be set together");
  if (!client.sasl() || client.mechanism == "OAUTHBEARER") return;
  require(client.mechanism == "PLAIN" || client.mechanism == "SCRAM-SHA-256" || client.mechanism == "SCRAM-SHA-512",
          "sasl.mechanism must be PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or AWS_MSK_IAM, not '" +
              client.mechanism + "'");
  require(!client.username.empty() && !client.password.empty(), protocol + " needs sasl.username and sasl.password");
}

std::string RegionOfEnvironment() {
  for (const char* const name : {"AWS_REGION", "AWS_DEFAULT_REGION"}) {
    if (const char* const value = std::getenv(name); value != nullptr && *value != '\0') return value;
  }
  return "";
}

// Returns the settings of OAuth, and puts all others into `client`.
OAuthSettings SetClientProperties(const std::vector<Property>& properties, const std::string& path,
                                  ClientConfig& client) {
  OAuthSettings oauth;
  std::string oauth_key;
  std::string jaas;
  if (properties.empty()) client.servers_mistake = path + " has no settings, and so no bootstrap.servers";
  for (const Property& property : properties) {
    const std::string where = std::format("{}:{}", path, property.line);
    if (property.key == "sasl.jaas.config") jaas = property.java;
    if (!oauth.Set(property, where)) {
      SetClientProperty(property, where, client);
    } else if (property.key.starts_with("sasl.")) {
      oauth_key = property.key;
    }
  }
  // A listener of MSK with IAM offers both mechanisms, and librdkafka has only the second.
  if (client.mechanism == "AWS_MSK_IAM") {
    client.mechanism = "OAUTHBEARER";
    oauth.aws.emplace();
  }
  if (client.mechanism == "OAUTHBEARER") {
    oauth.SetFromJaas(jaas, path);
    if (!client.username.empty() || !client.password.empty())
      throw Failure(kUsage, path + ": sasl.username and sasl.password have no effect with sasl.mechanism=OAUTHBEARER");
  } else if (!oauth_key.empty()) {
    throw Failure(kUsage, std::format("{}: {} has no effect without sasl.mechanism=OAUTHBEARER", path, oauth_key));
  }
  return oauth;
}

}  // namespace

bool ClientConfig::NamesServer(const std::string& address) const {
  constexpr std::string_view kAfterProtocol = "://";
  std::istringstream list(bootstrap_servers);
  for (std::string server; std::getline(list, server, ',');) {
    if (const size_t at = server.find(kAfterProtocol); at != std::string::npos)
      server.erase(0, at + kAfterProtocol.size());
    if (ToLower(Trim(server)) == ToLower(address)) return true;
  }
  return false;
}

std::map<std::string, std::string> ClientConfig::Properties() const {
  std::map<std::string, std::string> properties;
  for (const auto& [name, member] : kClientProperties) {
    if (member != &ClientConfig::bootstrap_servers && !(this->*member).empty()) properties.emplace(name, this->*member);
  }
  if (tls()) properties["ssl.endpoint.identification.algorithm"] = checks_host_name ? "https" : "none";
  return properties;
}

ClientConfig ReadClientConfig(const std::string& path) {
  ClientConfig client;
  std::string failure = "cannot read ";
  try {
    OAuthSettings oauth = SetClientProperties(
        ParseProperties(sdk::ReadTextFile("--client-config", path, 1 << 20, sdk::Encoding::kUtf8OrLatin1)), path,
        client);
    if (!client.bootstrap_servers.empty()) client.servers_mistake.clear();
    client.protocol = ToLower(client.protocol);
    if (const char* const password = std::getenv("CHRONIKCTL_PASSWORD");
        password != nullptr && client.sasl() && client.password.empty())
      client.password.assign(password, std::strcspn(password, "\r\n"));
    CheckClientConfig(client, path);
    if (client.mechanism == "OAUTHBEARER") {
      const bool needs_secret = !oauth.token_url.empty() && oauth.assertion_file.empty();
      if (needs_secret && oauth.client_secret.empty()) oauth.client_secret = client.password;  // from the environment
      oauth.SetRegion(client.bootstrap_servers, RegionOfEnvironment());
      oauth.CheckComplete(path);
      client.username = oauth.client_id;
      client.tokens = std::make_shared<TokenSource>(std::move(oauth));
    }
    failure = "a TLS file of --client-config cannot be used: ";
    ConvertTlsFiles(client);
  } catch (const sdk::Error& error) {
    throw Failure(kUsage, failure + error.what());
  }
  return client;
}

}  // namespace chronik::client
