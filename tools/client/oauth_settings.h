// SPDX-License-Identifier: Apache-2.0
// The settings of OAUTHBEARER with client credentials (KIP-768), under librdkafka's or Java's names.
#pragma once

#include <map>
#include <string>

#include "tools/client/properties.h"

namespace chronik::client {

// Errors are Failure(kUsage), and begin with `where`.
struct OAuthSettings {
  // Returns false for a property that is not about OAuth.
  bool Set(const Property& property, const std::string& where);
  void SetFromJaas(const std::string& jaas, const std::string& where);
  void CheckComplete(const std::string& where) const;
  friend bool operator==(const OAuthSettings&, const OAuthSettings&) = default;

  std::string token_url;
  std::string client_id;
  std::string client_secret;
  std::string scope;
  std::string ca_location;  // for the token endpoint; empty: the system's authorities
  std::string ca_password;
  bool encodes_header = false;  // RFC 6749 demands it, but Kafka's clients do not by default
  std::map<std::string, std::string> extensions;
};

}  // namespace chronik::client
