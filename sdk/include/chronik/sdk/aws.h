// SPDX-License-Identifier: Apache-2.0
// The formats of Amazon's credentials and signatures, for clients that send the requests themselves. No I/O. Needs
// libcurl and OpenSSL.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <format>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>

#include <chronik/sdk/curl_transfer.h>
#include <chronik/sdk/digest.h>
#include <chronik/sdk/secret_file.h>

CHRONIK_SDK_BEGIN

inline constexpr const char* kAwsEcsAgent = "169.254.170.2";
inline constexpr const char* kAwsInstanceMetadataUrl = "http://169.254.169.254";

struct AwsKeys {
  std::string access_key = {};
  std::string secret_key = {};
  std::string session_token = {};
};

// Signature Version 4, for one request.
class AwsSigner {
 public:
  static constexpr const char* kAlgorithm = "AWS4-HMAC-SHA256";

  AwsSigner(const std::string& region, const std::string& service, std::time_t now)
      : time_(std::format("{:%Y%m%dT%H%M%SZ}", std::chrono::sys_seconds(std::chrono::seconds(now)))),
        scope_{time_.substr(0, time_.find('T')), region, service, "aws4_request"} {}

  // The values of X-Amz-Date and X-Amz-Credential.
  const std::string& time() const { return time_; }
  std::string Credential(const std::string& access_key) const { return access_key + "/" + Scope(); }

  std::string Signature(const std::string& secret_key, std::string_view canonical_request) const {
    std::string key = "AWS4" + secret_key;
    for (const std::string& part : scope_) key = Hmac(EVP_sha256(), key, part);
    return Hex(
        Hmac(EVP_sha256(), key, kAlgorithm + ("\n" + time_) + "\n" + Scope() + "\n" + HexDigest(canonical_request)));
  }

  static std::string HexDigest(std::string_view text) { return Hex(Hash(EVP_sha256(), text)); }

 private:
  std::string Scope() const { return scope_[0] + "/" + scope_[1] + "/" + scope_[2] + "/" + scope_[3]; }

  static std::string Hex(std::string_view bytes) {
    std::string text;
    for (const char byte : bytes) text += std::format("{:02x}", static_cast<uint8_t>(byte));
    return text;
  }

  std::string time_;
  std::array<std::string, 4> scope_;
};

// One section of a file in the form of ~/.aws/credentials: "[name]", "key = value", comments with # or ;.
inline AwsKeys ParseAwsProfile(const std::string& text, const std::string& profile) {
  AwsKeys found;
  bool ours = false;
  for (const std::string& line : FilledLines(text)) {
    if (line.front() == '[') ours = line == "[" + profile + "]";
    const size_t equals = line.find('=');
    if (!ours || equals == std::string::npos) continue;
    const std::string key = line.substr(0, line.find_first_of("= \t"));
    const std::string value = line.substr(std::min(line.find_first_not_of(" \t", equals + 1), line.size()));
    if (key == "aws_access_key_id") found.access_key = value;
    if (key == "aws_secret_access_key") found.secret_key = value;
    if (key == "aws_session_token") found.session_token = value;
  }
  return found;
}

// Parses an RFC 3339 time, such as "2026-01-31T12:00:00.5+01:00", into nanoseconds since 1970. Drops the fraction.
inline std::optional<uint64_t> ParseAwsExpirationNs(const std::string& text) {
  constexpr int64_t kSecondsMax = INT64_MAX / 1'000'000'000;
  for (const char* format : {"%FT%TZ", "%FT%T%Ez", "%FT%T%z", "%FT%T"}) {
    std::istringstream in(text);
    // Integers would limit either the year or the digits of the fraction.
    std::chrono::sys_time<std::chrono::duration<long double>> time;
    if (!(in >> std::chrono::parse(format, time)) || in.peek() != EOF) continue;
    return static_cast<uint64_t>(std::clamp<long double>(time.time_since_epoch().count(), 0, kSecondsMax)) *
           1'000'000'000;
  }
  return std::nullopt;
}

inline std::string AwsStsUrl(const std::string& region) {
  return "https://sts." + region + (region.starts_with("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com");
}

// The form of STS's `action`, which is AssumeRole or AssumeRoleWithWebIdentity. The default name of the session is
// fixed, because it is a part of the principal.
inline std::string AwsRoleForm(const std::string& action, const std::string& role, const std::string& session) {
  return "Action=" + action + "&Version=2011-06-15&RoleArn=" + PercentEncode(role) +
         "&RoleSessionName=" + PercentEncode(session.empty() ? "chronik" : session);
}

// Whether `host` is the link-local address of the agent of ECS or of EKS Pod Identity.
inline bool IsAwsContainerAgent(std::string_view host) {
  return host == kAwsEcsAgent || host == "169.254.170.23" || host == "[fd00:ec2::23]";
}

inline bool IsAwsRoleName(const std::string& name) {
  constexpr const char* kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+=,.@_-";
  return !name.empty() && name.find_first_not_of(kAllowed) == std::string::npos;
}

CHRONIK_SDK_END
