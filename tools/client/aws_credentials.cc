// SPDX-License-Identifier: Apache-2.0
#include "tools/client/aws_credentials.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <format>

#include "kernel/base/ascii.h"

namespace chronik::client {
namespace {

using sdk::AwsCredentials;
using sdk::EnvironmentVariable;

// The elements that are read here have no attributes, and their values need no escapes.
std::string AwsField(const std::string& body, const std::string& name) {
  if (!Trim(body).starts_with('<')) return JsonField(body, name.c_str());
  const size_t begin = body.find("<" + name + ">");
  const size_t end = body.find("</" + name + ">", begin);
  if (end == std::string::npos) return "";
  return std::string(Trim(std::string_view(body).substr(0, end).substr(begin + name.size() + 2)));
}

// XML that is cut off could lack only the session token or the expiry.
std::string CredentialField(const std::string& body, const char* name) {
  const bool cut_off = Trim(body).starts_with('<') && body.find("</Credentials>") == std::string::npos;
  return cut_off ? "" : AwsField(body, name);
}

// `failure` begins the text of every NoToken.
sdk::AwsServices AwsServicesFor(const std::string& failure, const TokenLimits& limits) {
  const auto send = [failure, limits](const sdk::AwsRequest& wanted) {
    TokenRequest request(failure, wanted.url, sdk::ProxyUse::kForHttps, limits);
    request.curl().Set(CURLOPT_CUSTOMREQUEST, wanted.method.c_str());
    for (const std::string& header : wanted.headers) request.AddHeader(header);
    if (!wanted.body.empty()) request.Post(wanted.body);
    return request.Send(AwsErrorCode);
  };
  return {send, CredentialField};
}

std::string ProfileFile() {
  return EnvironmentVariable("AWS_SHARED_CREDENTIALS_FILE", EnvironmentVariable("HOME") + "/.aws/credentials");
}

sdk::AwsKeys KeysOfProfile(const std::string& profile) {
  return sdk::ReadAwsProfile("AWS_SHARED_CREDENTIALS_FILE", ProfileFile(), profile);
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
  const std::string role = EnvironmentVariable("AWS_ROLE_ARN");
  if (role.empty()) throw NoToken("AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN");
  const std::string token =
      sdk::ReadTokenFile("AWS_WEB_IDENTITY_TOKEN_FILE", EnvironmentVariable("AWS_WEB_IDENTITY_TOKEN_FILE"));
  return AwsServicesFor("no AWS credentials from AssumeRoleWithWebIdentity", limits)
      .FromWebIdentity(sdk::AwsStsEndpoint(settings.sts_region), role, EnvironmentVariable("AWS_ROLE_SESSION_NAME"),
                       token);
}

AwsCredentials OwnAwsCredentials(const AwsSettings& settings, const TokenLimits& limits) {
  if (!settings.profile.empty()) return FromNamedProfile(settings.profile);
  const sdk::AwsKeys keys{EnvironmentVariable("AWS_ACCESS_KEY_ID"), EnvironmentVariable("AWS_SECRET_ACCESS_KEY"),
                          EnvironmentVariable("AWS_SESSION_TOKEN")};
  if (keys.access_key.empty() != keys.secret_key.empty())
    throw NoToken("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together");
  if (!keys.access_key.empty()) return {keys};
  if (!EnvironmentVariable("AWS_WEB_IDENTITY_TOKEN_FILE").empty()) return FromWebIdentity(settings, limits);
  if (!EnvironmentVariable("AWS_PROFILE").empty() || HasDefaultProfile())
    return FromNamedProfile(EnvironmentVariable("AWS_PROFILE", "default"));
  if (const std::string url = sdk::AwsContainerUrl(); !url.empty())
    return AwsServicesFor("no AWS credentials from the container agent", limits).FromContainer(url);
  if (ToLower(EnvironmentVariable("AWS_EC2_METADATA_DISABLED")) == "true")
    throw NoToken("no AWS credentials are configured, and AWS_EC2_METADATA_DISABLED is true");
  return AwsServicesFor("no AWS credentials are configured, and the instance metadata service gives none", limits)
      .FromInstanceRole(sdk::AwsInstanceMetadataEndpoint());
}

AwsCredentials AssumeRole(const sdk::AwsKeys& own, const AwsSettings& settings, const TokenLimits& limits) {
  const std::string failure = "no AWS credentials from AssumeRole for " + settings.role;
  TokenRequest request(failure, sdk::AwsStsEndpoint(settings.sts_region) + "/", sdk::ProxyUse::kForHttps, limits);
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

sdk::AwsCredentials ParseAwsCredentials(const std::string& failure, const std::string& body) {
  return sdk::AwsServices{nullptr, CredentialField}.Parse(failure, body);
}

std::string AwsErrorCode(const std::string& body) {
  constexpr size_t kCodeBytesMax = 48;
  const std::string code = AwsField(body, "Code") + AwsField(body, "code");
  const auto is_letter = [](unsigned char c) { return std::isalpha(c) != 0; };
  return code.size() <= kCodeBytesMax && std::ranges::all_of(code, is_letter) ? code : "";
}

}  // namespace chronik::client
