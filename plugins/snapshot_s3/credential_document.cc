// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/credential_document.h"

#include <algorithm>
#include <cstring>
#include <ctime>

#include "plugins/sink_common/service_response.h"
#include "plugins/sink_common/xml.h"

namespace chronik_snapshot_s3 {
namespace {

using chronik::sdk::Error;
using chronik_sink_common::ParseJsonObject;
using chronik_sink_common::StringMember;

// Parses an RFC 3339 time, such as "2026-01-31T12:00:00.5+01:00", into nanoseconds since 1970. Drops the fraction.
std::optional<uint64_t> ParseTimestampNs(const std::string& text) {
  std::tm time{};
  const char* rest = ::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &time);
  if (rest == nullptr) return std::nullopt;
  if (*rest == '.') rest += 1 + std::strspn(rest + 1, "0123456789");
  std::tm zone{};
  if (*rest != '\0') rest = ::strptime(rest, "%z", &zone);
  if (rest == nullptr || *rest != '\0') return std::nullopt;
  constexpr int64_t kSecondsMax = INT64_MAX / 1'000'000'000;
  return static_cast<uint64_t>(std::clamp<int64_t>(::timegm(&time) - zone.tm_gmtoff, 0, kSecondsMax)) * 1'000'000'000;
}

TemporaryCredentials CheckedCredentials(const std::string& service, Credentials credentials,
                                        const std::string& expiration) {
  if (credentials.access_key.empty() || credentials.secret_key.empty()) {
    throw Error(CHR_E_IO, service + ": the response is cut off or lacks AccessKeyId or SecretAccessKey");
  }
  const std::optional<uint64_t> expires_ns = ParseTimestampNs(expiration);
  if (!expiration.empty() && !expires_ns) throw Error(CHR_E_IO, service + ": the response has a malformed Expiration");
  return {std::move(credentials), expires_ns};
}

}  // namespace

TemporaryCredentials ParseJsonCredentials(const std::string& service, const std::string& json) {
  const Json::Value root = ParseJsonObject(json);
  return CheckedCredentials(
      service, {StringMember(root, "AccessKeyId"), StringMember(root, "SecretAccessKey"), StringMember(root, "Token")},
      StringMember(root, "Expiration"));
}

TemporaryCredentials ParseStsCredentials(const std::string& service, const std::string& xml) {
  return CheckedCredentials(
      service, {ElementText(xml, "AccessKeyId"), ElementText(xml, "SecretAccessKey"), ElementText(xml, "SessionToken")},
      ElementText(xml, "Expiration"));
}

}  // namespace chronik_snapshot_s3
