// SPDX-License-Identifier: Apache-2.0
#include "tools/client/oauth_settings.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <format>
#include <sstream>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/base/ascii.h"
#include "kernel/base/printable.h"
#include "tools/client/failure.h"
#include "tools/client/msk_token.h"

namespace chronik::client {
namespace {

constexpr std::string_view kMskPackage = "software.amazon.msk.auth.iam.";
constexpr std::string_view kMskHandler = "software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler";

constexpr auto kJaasOptions = std::to_array<std::pair<std::string_view, std::string OAuthSettings::*>>({
    {"clientId", &OAuthSettings::client_id},
    {"clientSecret", &OAuthSettings::client_secret},
    {"scope", &OAuthSettings::scope},
    {"ssl.truststore.location", &OAuthSettings::ca_location},
    {"ssl.truststore.password", &OAuthSettings::ca_password},
    // Strimzi's
    {"oauth.token.endpoint.uri", &OAuthSettings::token_url},
    {"oauth.access.token.location", &OAuthSettings::token_file},
    {"oauth.access.token", &OAuthSettings::token},
    {"oauth.client.id", &OAuthSettings::client_id},
    {"oauth.client.secret", &OAuthSettings::client_secret},
    {"oauth.client.assertion.location", &OAuthSettings::assertion_file},
    {"oauth.scope", &OAuthSettings::scope},
    {"oauth.audience", &OAuthSettings::audience},
    {"oauth.ssl.truststore.location", &OAuthSettings::ca_location},
    {"oauth.ssl.truststore.password", &OAuthSettings::ca_password},
});
constexpr auto kAwsJaasOptions = std::to_array<std::pair<std::string_view, std::string AwsSettings::*>>({
    {"awsProfileName", &AwsSettings::profile},
    {"awsRoleArn", &AwsSettings::role},
    {"awsRoleSessionName", &AwsSettings::role_session},
    {"awsRoleExternalId", &AwsSettings::external_id},
    {"awsStsRegion", &AwsSettings::sts_region},
});
// The format of a file is detected, and the client does not look into a token. Amazon's options choose no identity.
constexpr auto kNeedlessJaasOptions = std::to_array<std::string_view>(
    {"ssl.truststore.type", "ssl.protocol", "oauth.ssl.truststore.type", "oauth.access.token.is.jwt",
     "oauth.username.claim", "oauth.fallback.username.claim", "awsDebugCreds", "awsMaxRetries", "awsMaxBackOffTimeMs",
     "awsAddDefaultProviders"});

// These properties choose how a token is obtained. Returns the choices that exist here, or none for another property.
std::vector<std::string_view> ChoicesOf(const std::string& key) {
  if (key == "sasl.oauthbearer.method") return {"oidc"};
  if (key == "sasl.oauthbearer.grant.type") return {"client_credentials"};
  if (key == "sasl.login.callback.handler.class")
    return {"OAuthBearerLoginCallbackHandler", "io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler",
            kMskHandler};
  if (key == "sasl.client.callback.handler.class")
    return {"software.amazon.msk.auth.iam.IAMClientCallbackHandler", kMskHandler};
  if (key == "sasl.oauthbearer.jwt.retriever.class")
    return {"ClientCredentialsJwtRetriever", "FileJwtRetriever", "DefaultJwtRetriever"};
  return {};
}

// The package of Java's classes differs between releases of Kafka.
std::string WithoutKafkaPackage(const std::string& name) {
  return name.starts_with("org.apache.kafka.") ? name.substr(name.rfind('.') + 1) : name;
}

void CheckChoice(const Property& property, const std::string& where) {
  std::string list;
  for (const std::string_view choice : ChoicesOf(property.key)) {
    if (ToLower(WithoutKafkaPackage(property.java)) == ToLower(choice)) return;
    list += (list.empty() ? "" : " or ") + std::string(choice);
  }
  throw Failure(kUsage,
                std::format("{}: '{}' is not supported; {} must be {}", where, property.java, property.key, list));
}

// Kafka takes the path as it is, without decoding it.
std::string PathOfFileUrl(std::string_view url, const std::string& where) {
  for (const std::string_view start : {"file://localhost/", "file:///", "file:/"}) {
    if (url.starts_with(start) && !url.substr(start.size()).starts_with('/'))
      return std::string(url.substr(start.size() - 1));
  }
  throw Failure(kUsage, where + ": a token file needs an absolute path, as in file:///run/token");
}

// Returns null if `table` has no such option.
template <class Settings>
std::string* JaasMember(Settings& settings, const auto& table, std::string_view name) {
  const auto row = std::ranges::find_if(table, [name](const auto& each) { return each.first == name; });
  return row != table.end() ? &(settings.*row->second) : nullptr;
}

// Other names are not shown: after a misplaced quote, a name is a part of the secret.
[[noreturn]] void RefuseJaasOption(const std::string& name, const std::string& where) {
  const auto is_plain = [](unsigned char c) { return std::isalpha(c) != 0 || c == '.'; };
  if ((name.starts_with("oauth.") || name.starts_with("aws")) && std::ranges::all_of(name, is_plain))
    throw Failure(kUsage, std::format("{}: the option {} of sasl.jaas.config is not supported", where, name));
  throw Failure(kUsage, where +
                            ": sasl.jaas.config has an option other than clientId, clientSecret, scope, extension_*, "
                            "ssl.truststore.* and those of Strimzi and Amazon MSK");
}

// A region becomes a part of host names.
bool IsRegionName(const std::string& text) {
  return !text.empty() && text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
}

void CheckAws(const AwsSettings& aws, const std::string& where) {
  if (aws.region.empty())
    throw Failure(kUsage,
                  where + ": Amazon MSK needs a region; add the cluster's bootstrap.servers, or set AWS_REGION");
  for (const std::string& region : {aws.region, aws.sts_region}) {
    if (!IsRegionName(region))
      throw Failure(kUsage, std::format("{}: '{}' is not a region of AWS", where, Printable(region)));
  }
  if (aws.role.empty() && !(aws.role_session + aws.external_id).empty())
    throw Failure(kUsage, where + ": awsRoleSessionName and awsRoleExternalId have no effect without awsRoleArn");
}

void CheckEndpoint(const OAuthSettings& settings, const std::string& where) {
  const bool https = settings.token_url.starts_with("https://");
  if (!https && !settings.token_url.starts_with("http://"))
    throw Failure(kUsage,
                  where + ": OAUTHBEARER needs sasl.oauthbearer.token.endpoint.url, with https://, http:// or file:");
  if (settings.client_id.empty() || (settings.client_secret.empty() && settings.assertion_file.empty()))
    throw Failure(kUsage, where + ": OAUTHBEARER needs sasl.oauthbearer.client.id and sasl.oauthbearer.client.secret");
  if (!settings.client_secret.empty() && !settings.assertion_file.empty())
    throw Failure(kUsage, where + ": set either a client secret or oauth.client.assertion.location");
  if (!settings.ca_location.empty() && !https)
    throw Failure(kUsage, where + ": https.ca.location has no effect with a token endpoint at http://");
}

std::map<std::string, std::string> ParseExtensions(const std::string& text) {
  std::map<std::string, std::string> extensions;
  std::istringstream list(text);
  for (std::string pair; std::getline(list, pair, ',');) {
    const size_t equals = pair.find('=');
    extensions.emplace(Trim(pair.substr(0, equals)), Trim(equals == std::string::npos ? "" : pair.substr(equals + 1)));
  }
  return extensions;
}

}  // namespace

bool OAuthSettings::Set(const Property& property, const std::string& where) {
  const std::string& key = property.key;
  const std::string& value = property.java;
  if (!ChoicesOf(key).empty()) {
    CheckChoice(property, where);
    if (value.starts_with(kMskPackage)) aws.emplace();
  } else if (key == "sasl.oauthbearer.token.endpoint.url") {
    const bool is_file = value.starts_with("file:");
    token_url = is_file ? "" : value;
    token_file = is_file ? PathOfFileUrl(value, where) : "";
  } else if (key == "sasl.oauthbearer.client.id" || key == "sasl.oauthbearer.client.credentials.client.id") {
    client_id = value;
  } else if (key == "sasl.oauthbearer.client.secret") {
    client_secret = Trim(property.literal);
  } else if (key == "sasl.oauthbearer.client.credentials.client.secret") {
    client_secret = value;
  } else if (key == "sasl.oauthbearer.scope") {
    scope = value;
  } else if (key == "sasl.oauthbearer.extensions") {
    extensions = ParseExtensions(value);
  } else if (key == "sasl.oauthbearer.header.urlencode") {
    encodes_header = ToLower(value) == "true";
    if (!encodes_header && ToLower(value) != "false")
      throw Failure(kUsage, std::format("{}: {} must be true or false, not '{}'", where, key, value));
  } else if (key == "https.ca.location") {
    ca_location = value;
  } else {
    return false;
  }
  return true;
}

void OAuthSettings::SetFromJaas(const std::string& jaas, const std::string& where) {
  constexpr std::string_view kExtension = "extension_";
  constexpr std::string_view kStrimziExtension = "oauth.sasl.extension.";
  if (!aws && jaas.starts_with(kMskPackage)) aws.emplace();
  for (const auto& [name, value] : JaasOptions(jaas)) {
    std::string* const member = aws ? JaasMember(*aws, kAwsJaasOptions, name) : JaasMember(*this, kJaasOptions, name);
    if (member != nullptr) {
      if (member->empty()) *member = value;                  // a property takes precedence, as in Java
      if (name == "oauth.client.id") encodes_header = true;  // as Strimzi does
    } else if (name.starts_with(kExtension)) {
      extensions.emplace(name.substr(kExtension.size()), value);
    } else if (name.starts_with(kStrimziExtension)) {
      extensions.emplace(name.substr(kStrimziExtension.size()), value);
    } else if (std::ranges::count(kNeedlessJaasOptions, name) == 0) {
      RefuseJaasOption(name, where);
    }
  }
}

void OAuthSettings::SetRegion(const std::string& servers, const std::string& fallback) {
  if (!aws) return;
  aws->region = MskRegionOf(servers);
  if (aws->region.empty()) aws->region = fallback;
  if (aws->sts_region.empty()) aws->sts_region = aws->region;
}

void OAuthSettings::CheckComplete(const std::string& where) const {
  const auto sources = {!token_url.empty(), !token_file.empty(), !token.empty(), aws.has_value()};
  if (std::ranges::count(sources, true) > 1)
    throw Failure(kUsage, where + ": choose one of a token endpoint, a token file, a token and Amazon MSK's IAM");
  if (aws) CheckAws(*aws, where);
  if (!token.empty() && !IsBearerToken(token))
    throw Failure(kUsage, where + ": oauth.access.token has a space, or a character that is not printable ASCII");
  if (!aws && !has_given_token()) {
    CheckEndpoint(*this, where);
  } else if (!(client_secret + assertion_file + scope + audience + ca_location).empty()) {
    throw Failure(
        kUsage,
        where +
            ": a client secret, a scope, an audience and https.ca.location have no effect without a token endpoint");
  }
  const auto is_letter = [](unsigned char c) { return std::isalpha(c) != 0; };
  const auto is_printable = [](unsigned char c) { return std::isprint(c) != 0; };
  for (const auto& [name, value] : extensions) {
    if (name.empty() || name == "auth" || !std::ranges::all_of(name, is_letter) || value.empty() ||
        !std::ranges::all_of(value, is_printable))
      throw Failure(
          kUsage,
          std::format("{}: the SASL extension '{}' needs a name of letters other than 'auth', and a printable value",
                      where, name));
  }
}

bool IsBearerToken(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](unsigned char c) { return std::isgraph(c) != 0; });
}

}  // namespace chronik::client
