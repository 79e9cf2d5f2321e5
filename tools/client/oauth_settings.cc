// SPDX-License-Identifier: Apache-2.0
#include "tools/client/oauth_settings.h"

#include <algorithm>
#include <cctype>
#include <sstream>
#include <string_view>

#include "kernel/config/text.h"
#include "tools/client/failure.h"

namespace chronik::client {
namespace {

// These properties choose how a token is obtained. Returns the one choice that exists here, or an empty string.
std::string OnlyChoiceOf(const std::string& key) {
  if (key == "sasl.oauthbearer.method") return "oidc";
  if (key == "sasl.oauthbearer.grant.type") return "client_credentials";
  if (key == "sasl.login.callback.handler.class") return "OAuthBearerLoginCallbackHandler";
  if (key == "sasl.oauthbearer.jwt.retriever.class") return "ClientCredentialsJwtRetriever";
  return "";
}

// The package of Java's classes differs between releases of Kafka.
std::string WithoutKafkaPackage(const std::string& name) {
  return name.starts_with("org.apache.kafka.") ? name.substr(name.rfind('.') + 1) : name;
}

std::map<std::string, std::string> ParseExtensions(const std::string& text) {
  std::map<std::string, std::string> extensions;
  std::istringstream list(text);
  for (std::string pair; std::getline(list, pair, ',');) {
    const size_t equals = pair.find('=');
    extensions.emplace(config::Trim(pair.substr(0, equals)),
                       config::Trim(equals == std::string::npos ? "" : pair.substr(equals + 1)));
  }
  return extensions;
}

}  // namespace

bool OAuthSettings::Set(const Property& property, const std::string& where) {
  const std::string& key = property.key;
  const std::string& value = property.java;
  if (const std::string choice = OnlyChoiceOf(key); !choice.empty()) {
    if (config::ToLower(WithoutKafkaPackage(value)) != config::ToLower(choice))
      throw Failure(kUsage, where + ": " + key + " must be " + choice + ", not '" + value + "'");
  } else if (key == "sasl.oauthbearer.token.endpoint.url") {
    token_url = value;
  } else if (key == "sasl.oauthbearer.client.id" || key == "sasl.oauthbearer.client.credentials.client.id") {
    client_id = value;
  } else if (key == "sasl.oauthbearer.client.secret") {
    client_secret = config::Trim(property.literal);
  } else if (key == "sasl.oauthbearer.client.credentials.client.secret") {
    client_secret = value;
  } else if (key == "sasl.oauthbearer.scope") {
    scope = value;
  } else if (key == "sasl.oauthbearer.extensions") {
    extensions = ParseExtensions(value);
  } else if (key == "sasl.oauthbearer.header.urlencode") {
    encodes_header = config::ToLower(value) == "true";
    if (!encodes_header && config::ToLower(value) != "false")
      throw Failure(kUsage, where + ": " + key + " must be true or false, not '" + value + "'");
  } else if (key == "https.ca.location") {
    ca_location = value;
  } else {
    return false;
  }
  return true;
}

void OAuthSettings::SetFromJaas(const std::string& jaas, const std::string& where) {
  constexpr std::string_view kExtension = "extension_";
  const std::map<std::string, std::string*> members{{"clientId", &client_id},
                                                    {"clientSecret", &client_secret},
                                                    {"scope", &scope},
                                                    {"ssl.truststore.location", &ca_location},
                                                    {"ssl.truststore.password", &ca_password}};
  for (const auto& [name, value] : JaasOptions(jaas)) {
    if (const auto member = members.find(name); member != members.end()) {
      if (member->second->empty()) *member->second = value;  // a property takes precedence, as in Java
    } else if (name.starts_with(kExtension)) {
      extensions.emplace(name.substr(kExtension.size()), value);
    } else if (name != "ssl.truststore.type" && name != "ssl.protocol") {
      // The name is not shown: after a misplaced quote it is a part of the secret.
      throw Failure(kUsage, where +
                                ": sasl.jaas.config has an option other than clientId, clientSecret, scope, "
                                "extension_* and ssl.truststore.*");
    }
  }
}

void OAuthSettings::CheckComplete(const std::string& where) const {
  if (!token_url.starts_with("https://") && !token_url.starts_with("http://"))
    throw Failure(kUsage, where + ": OAUTHBEARER needs sasl.oauthbearer.token.endpoint.url, with https:// or http://");
  if (client_id.empty() || client_secret.empty())
    throw Failure(kUsage, where + ": OAUTHBEARER needs sasl.oauthbearer.client.id and sasl.oauthbearer.client.secret");
  if (!ca_location.empty() && !token_url.starts_with("https://"))
    throw Failure(kUsage, where + ": https.ca.location has no effect with a token endpoint at http://");
  const auto is_letter = [](unsigned char c) { return std::isalpha(c) != 0; };
  const auto is_printable = [](unsigned char c) { return std::isprint(c) != 0; };
  for (const auto& [name, value] : extensions) {
    if (name.empty() || name == "auth" || !std::ranges::all_of(name, is_letter) || value.empty() ||
        !std::ranges::all_of(value, is_printable))
      throw Failure(kUsage, where + ": the SASL extension '" + name +
                                "' needs a name of letters other than 'auth', and a printable value");
  }
}

}  // namespace chronik::client
