// SPDX-License-Identifier: Apache-2.0
#include "tools/client/aws_credentials.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <format>
#include <memory>

#include "kernel/config/text.h"

namespace chronik::client {
namespace {

std::string AwsVariable(const char* name, const std::string& fallback = "") {
  const char* const value = std::getenv(name);
  return value != nullptr && *value != '\0' ? value : fallback;
}

std::string AwsEndpoint(const char* variable, const std::string& fallback) {
  const std::string url = AwsVariable(variable, fallback);
  return url.substr(0, url.find_last_not_of('/') + 1);
}

// The elements that are read here have no attributes, and their values need no escapes.
std::string AwsField(const std::string& body, const std::string& name) {
  if (!config::Trim(body).starts_with('<')) return JsonField(body, name.c_str());
  const size_t begin = body.find("<" + name + ">");
  const size_t end = body.find("</" + name + ">", begin);
  if (end == std::string::npos) return "";
  return std::string(config::Trim(std::string_view(body).substr(0, end).substr(begin + name.size() + 2)));
}

void RequireSafeForCredentials(const std::string& variable, const std::string& url) {
  if (!IsSafeForCredentials(url))
    throw NoToken(variable + " must be https, or http to loopback or to the agent of ECS or EKS");
}

std::string StsUrlOf(const AwsSettings& settings) {
  const std::string url = AwsEndpoint("AWS_ENDPOINT_URL_STS", sdk::AwsStsUrl(settings.sts_region)) + "/";
  RequireSafeForCredentials("AWS_ENDPOINT_URL_STS", url);
  return url;
}

std::string ProfileFile() {
  return AwsVariable("AWS_SHARED_CREDENTIALS_FILE", AwsVariable("HOME") + "/.aws/credentials");
}

sdk::AwsKeys KeysOfProfile(const std::string& profile) {
  constexpr size_t kFileBytesMax = 16 << 20;
  return sdk::ParseAwsProfile(
      sdk::PlainText(sdk::ReadCredentialFile("AWS_SHARED_CREDENTIALS_FILE", ProfileFile(), kFileBytesMax)), profile);
}

AwsCredentials FromNamedProfile(const std::string& profile) {
  const sdk::AwsKeys keys = KeysOfProfile(profile);
  if (keys.access_key.empty() || keys.secret_key.empty())
    throw NoToken(std::format("{} has no aws_access_key_id and aws_secret_access_key in [{}]", ProfileFile(), profile));
  return {keys};
}

// A service's user may have no home, or none that it can read.
bool HasDefaultProfile() {
  std::error_code ignored;
  return std::filesystem::is_regular_file(ProfileFile(), ignored) && !KeysOfProfile("default").access_key.empty();
}

AwsCredentials FromWebIdentity(const AwsSettings& settings, const TokenLimits& limits) {
  const std::string role = AwsVariable("AWS_ROLE_ARN");
  if (role.empty()) throw NoToken("AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN");
  const std::string token = ReadTokenFile("AWS_WEB_IDENTITY_TOKEN_FILE", AwsVariable("AWS_WEB_IDENTITY_TOKEN_FILE"));
  const std::string failure = "no AWS credentials from AssumeRoleWithWebIdentity";
  TokenRequest request(failure, StsUrlOf(settings), sdk::ProxyUse::kForHttps, limits);
  request.Post(sdk::AwsRoleForm("AssumeRoleWithWebIdentity", role, AwsVariable("AWS_ROLE_SESSION_NAME")) +
               "&WebIdentityToken=" + sdk::PercentEncode(token));
  return ParseAwsCredentials(failure, request.Send(AwsErrorCode));
}

// Returns an empty string outside of ECS and EKS Pod Identity.
std::string ContainerAgentUrl() {
  const std::string relative = AwsVariable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  if (relative.starts_with('/')) return std::string("http://") + sdk::kAwsEcsAgent + relative;
  // Any other first character would become part of the host name.
  if (!relative.empty()) throw NoToken("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must start with '/'");
  const std::string full = AwsVariable("AWS_CONTAINER_CREDENTIALS_FULL_URI");
  if (!full.empty()) RequireSafeForCredentials("AWS_CONTAINER_CREDENTIALS_FULL_URI", full);
  return full;
}

AwsCredentials FromContainerAgent(const std::string& url, const TokenLimits& limits) {
  const std::string file = AwsVariable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  const std::string token = file.empty() ? AwsVariable("AWS_CONTAINER_AUTHORIZATION_TOKEN")
                                         : ReadTokenFile("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", file);
  const std::string failure = "no AWS credentials from the container agent";
  TokenRequest request(failure, url, sdk::ProxyUse::kForHttps, limits);
  if (!token.empty()) request.AddHeader("Authorization: " + token);
  return ParseAwsCredentials(failure, request.Send(AwsErrorCode));
}

// Version 2 of the instance metadata service.
AwsCredentials FromInstanceRole(const TokenLimits& limits) {
  const std::string base = AwsEndpoint("AWS_EC2_METADATA_SERVICE_ENDPOINT", sdk::kAwsInstanceMetadataUrl);
  const std::string failure = "no AWS credentials are configured, and the instance metadata service gives none";
  const auto ask = [&](const char* method, const std::string& path, const std::string& header) {
    TokenRequest request(failure, base + path, sdk::ProxyUse::kForHttps, limits);
    request.curl().Set(CURLOPT_CUSTOMREQUEST, method);
    request.AddHeader(header);
    return std::string(config::Trim(request.Send(AwsErrorCode)));
  };
  const std::string session =
      "X-aws-ec2-metadata-token: " + ask("PUT", "/latest/api/token", "X-aws-ec2-metadata-token-ttl-seconds: 300");
  const std::string roles = "/latest/meta-data/iam/security-credentials/";
  const std::string role = ask("GET", roles, session);
  if (!sdk::IsAwsRoleName(role)) throw NoToken(failure + ": the response names no IAM role");
  return ParseAwsCredentials(failure, ask("GET", roles + role, session));
}

AwsCredentials OwnAwsCredentials(const AwsSettings& settings, const TokenLimits& limits) {
  if (!settings.profile.empty()) return FromNamedProfile(settings.profile);
  const sdk::AwsKeys keys{AwsVariable("AWS_ACCESS_KEY_ID"), AwsVariable("AWS_SECRET_ACCESS_KEY"),
                          AwsVariable("AWS_SESSION_TOKEN")};
  if (keys.access_key.empty() != keys.secret_key.empty())
    throw NoToken("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together");
  if (!keys.access_key.empty()) return {keys};
  if (!AwsVariable("AWS_WEB_IDENTITY_TOKEN_FILE").empty()) return FromWebIdentity(settings, limits);
  if (!AwsVariable("AWS_PROFILE").empty() || HasDefaultProfile())
    return FromNamedProfile(AwsVariable("AWS_PROFILE", "default"));
  if (const std::string url = ContainerAgentUrl(); !url.empty()) return FromContainerAgent(url, limits);
  if (config::ToLower(AwsVariable("AWS_EC2_METADATA_DISABLED")) == "true")
    throw NoToken("no AWS credentials are configured, and AWS_EC2_METADATA_DISABLED is true");
  return FromInstanceRole(limits);
}

AwsCredentials AssumeRole(const sdk::AwsKeys& own, const AwsSettings& settings, const TokenLimits& limits) {
  const std::string failure = "no AWS credentials from AssumeRole for " + settings.role;
  TokenRequest request(failure, StsUrlOf(settings), sdk::ProxyUse::kForHttps, limits);
  request.Post(sdk::AwsRoleForm("AssumeRole", settings.role, settings.role_session) +
               (settings.external_id.empty() ? "" : "&ExternalId=" + sdk::PercentEncode(settings.external_id)));
  request.curl().Set(CURLOPT_AWS_SIGV4, ("aws:amz:" + settings.sts_region + ":sts").c_str());
  request.curl().Set(CURLOPT_USERNAME, own.access_key.c_str());
  request.curl().Set(CURLOPT_PASSWORD, own.secret_key.c_str());
  if (!own.session_token.empty()) request.AddHeader("X-Amz-Security-Token: " + own.session_token);
  return ParseAwsCredentials(failure, request.Send(AwsErrorCode));
}

}  // namespace

AwsCredentials LoadAwsCredentials(const AwsSettings& settings, const TokenLimits& limits) {
  const AwsCredentials own = OwnAwsCredentials(settings, limits);
  return settings.role.empty() ? own : AssumeRole(own.keys, settings, limits);
}

// libcurl parses the URL, so that the host is the one that it will connect to.
bool IsSafeForCredentials(const std::string& url) {
  if (url.starts_with("https://")) return true;
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), &curl_url_cleanup);
  char* text = nullptr;
  if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) == CURLUE_OK)
    curl_url_get(parsed.get(), CURLUPART_HOST, &text, 0);
  const std::string host = text != nullptr ? text : "";
  curl_free(text);
  in_addr address{};
  return host == "localhost" || host == "[::1]" || sdk::IsAwsContainerAgent(host) ||
         (::inet_pton(AF_INET, host.c_str(), &address) == 1 && ntohl(address.s_addr) >> 24 == IN_LOOPBACKNET);
}

AwsCredentials ParseAwsCredentials(const std::string& failure, const std::string& body) {
  const sdk::AwsKeys keys{AwsField(body, "AccessKeyId"), AwsField(body, "SecretAccessKey"),
                          AwsField(body, "SessionToken") + AwsField(body, "Token")};
  if (keys.access_key.empty() || keys.secret_key.empty())
    throw NoToken(failure + ": the response lacks AccessKeyId or SecretAccessKey");
  const std::string expiration = AwsField(body, "Expiration");
  if (expiration.empty()) return {keys};
  const std::optional<uint64_t> expires_ns = sdk::ParseAwsExpirationNs(expiration);
  if (!expires_ns) throw NoToken(failure + ": the response has a malformed Expiration");
  return {keys, std::chrono::sys_seconds(std::chrono::seconds(*expires_ns / 1'000'000'000))};
}

std::string AwsErrorCode(const std::string& body) {
  constexpr size_t kCodeBytesMax = 48;
  const std::string code = AwsField(body, "Code") + AwsField(body, "code");
  const auto is_letter = [](unsigned char c) { return std::isalpha(c) != 0; };
  return code.size() <= kCodeBytesMax && std::ranges::all_of(code, is_letter) ? code : "";
}

}  // namespace chronik::client
