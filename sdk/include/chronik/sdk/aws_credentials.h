// SPDX-License-Identifier: Apache-2.0
// Gets AWS credentials from a profile, STS, the container agent or the instance metadata service. The caller chooses
// the source and sends the requests. All functions throw Error, whose text has no secret. Needs libcurl and OpenSSL.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <chronik/sdk/aws.h>
#include <chronik/sdk/credential_inputs.h>
#include <chronik/sdk/url.h>

CHRONIK_SDK_BEGIN

struct AwsCredentials {
  AwsKeys keys;
  std::optional<uint64_t> expires_ns = {};  // since 1970
};

// The keys are empty if the file lacks them. `option` is the setting that names the file.
inline AwsKeys ReadAwsProfile(const std::string& option, const std::string& path, const std::string& profile) {
  constexpr size_t kFileBytesMax = 16 << 20;
  return ParseAwsProfile(ReadTextFile(option, path, kFileBytesMax), profile);
}

// Plain http exposes tokens and keys, so it must not leave the machine.
inline bool IsSafeForAwsCredentials(const std::string& text) {
  const std::optional<Url> url = ParseUrl(text);
  return url && !url->has_user_info && (url->https || url->IsLoopback() || IsAwsContainerAgent(url->host));
}

// Returns an empty string if the variable is not set.
inline std::string SafeAwsUrlIn(const std::string& variable) {
  std::string url = EnvironmentVariable(variable);
  if (url.empty() || IsSafeForAwsCredentials(url)) return url;
  throw Error(CHR_E_CONFIG, variable + ": " + QuoteUrl(url) +
                                " must be https, or http to loopback or the ECS or EKS agent, without a user");
}

inline std::string AwsStsEndpoint(const std::string& region) {
  const std::string url = SafeAwsUrlIn("AWS_ENDPOINT_URL_STS");
  return url.empty() ? AwsStsUrl(region) : CheckedServiceUrl("AWS_ENDPOINT_URL_STS", url);
}

inline std::string AwsInstanceMetadataEndpoint() {
  constexpr const char* kVariable = "AWS_EC2_METADATA_SERVICE_ENDPOINT";
  return CheckedServiceUrl(kVariable, EnvironmentVariable(kVariable, kAwsInstanceMetadataUrl));
}

inline constexpr const char* kAwsRelativeUriVariable = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";
inline constexpr const char* kAwsFullUriVariable = "AWS_CONTAINER_CREDENTIALS_FULL_URI";

// Returns an empty string outside of ECS and EKS Pod Identity. A relative URI is appended to `agent`.
inline std::string AwsContainerUrl(const std::string& agent = std::string("http://") + kAwsEcsAgent) {
  const std::string relative = EnvironmentVariable(kAwsRelativeUriVariable);
  if (relative.empty()) return SafeAwsUrlIn(kAwsFullUriVariable);
  // Any other first character would become part of the host name.
  if (!relative.starts_with('/'))
    throw Error(CHR_E_CONFIG, std::string(kAwsRelativeUriVariable) + " must start with '/'");
  return agent + relative;
}

struct AwsRequest {
  std::string service;  // for messages
  std::string method = "GET";
  std::string url;
  std::vector<std::string> headers = {};
  std::string body = {};
  std::string token = {};  // the secret in the headers or the body, to keep out of messages
};

// Endpoints have no trailing slash.
struct AwsServices {
  // Returns the body of a 200, or throws. It must follow no redirect.
  std::function<std::string(const AwsRequest&)> send;
  // Returns a member of a JSON object or an element of an XML document; an empty string if it is absent.
  std::string (*field)(const std::string& body, const char* name);

  AwsCredentials FromWebIdentity(const std::string& endpoint, const std::string& role, const std::string& session,
                                 const std::string& token) const {
    // The token goes into the body because servers and proxies log URLs.
    return Fetch(
        {.service = "STS AssumeRoleWithWebIdentity",
         .method = "POST",
         .url = endpoint + "/",
         .headers = {"Content-Type: application/x-www-form-urlencoded"},
         .body = AwsRoleForm("AssumeRoleWithWebIdentity", role, session) + "&WebIdentityToken=" + PercentEncode(token),
         .token = token});
  }

  AwsCredentials FromContainer(const std::string& url) const {
    constexpr const char* kFileVariable = "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE";
    const std::string file = EnvironmentVariable(kFileVariable);
    AwsRequest request{.service = "container credentials", .url = url};
    request.token =
        file.empty() ? EnvironmentVariable("AWS_CONTAINER_AUTHORIZATION_TOKEN") : ReadTokenFile(kFileVariable, file);
    if (!request.token.empty()) request.headers.push_back("Authorization: " + request.token);
    return Fetch(request);
  }

  // Version 2 of the instance metadata service. Fetches are rare, so each gets its own session token.
  AwsCredentials FromInstanceRole(const std::string& endpoint) const {
    const AwsRequest session{.service = "instance metadata token",
                             .method = "PUT",
                             .url = endpoint + "/latest/api/token",
                             .headers = {"X-aws-ec2-metadata-token-ttl-seconds: 300"}};
    const std::string token = FirstLine(send(session));
    if (token.empty()) throw Error(CHR_E_IO, session.service + ": the response is empty");

    AwsRequest request{.service = "instance role lookup",
                       .url = endpoint + "/latest/meta-data/iam/security-credentials/",
                       .headers = {"X-aws-ec2-metadata-token: " + token},
                       .token = token};
    const std::string role = FirstLine(send(request));
    if (!IsAwsRoleName(role)) throw Error(CHR_E_CONFIG, request.service + ": the response names no IAM role");

    request.service = "instance role credentials";
    request.url += role;
    return Fetch(request);
  }

  // Throws Error(CHR_E_IO) that starts with `service` and quotes nothing, because the body holds secrets.
  AwsCredentials Parse(const std::string& service, const std::string& body) const {
    AwsKeys keys{field(body, "AccessKeyId"), field(body, "SecretAccessKey"), field(body, "SessionToken")};
    if (keys.session_token.empty()) keys.session_token = field(body, "Token");  // the name outside of STS
    if (keys.access_key.empty() || keys.secret_key.empty())
      throw Error(CHR_E_IO, service + ": the response is cut off or lacks AccessKeyId or SecretAccessKey");
    const std::string expiration = field(body, "Expiration");
    const std::optional<uint64_t> expires_ns = ParseAwsExpirationNs(expiration);
    if (!expiration.empty() && !expires_ns)
      throw Error(CHR_E_IO, service + ": the response has a malformed Expiration");
    return {keys, expires_ns};
  }

 private:
  AwsCredentials Fetch(const AwsRequest& request) const { return Parse(request.service, send(request)); }
  static std::string FirstLine(const std::string& text) { return text.substr(0, text.find_first_of("\r\n")); }
};

CHRONIK_SDK_END
