// SPDX-License-Identifier: Apache-2.0
// The interface of a service that issues temporary credentials.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

namespace chronik_sink_common {

// A source fills the members that its cloud uses. An OAuth access token is a session token without keys.
struct Credentials {
  std::string access_key = {};
  std::string secret_key = {};
  std::string session_token = {};

  std::vector<std::string> Secrets() const { return {secret_key, session_token}; }
  bool operator==(const Credentials&) const = default;
};

struct TemporaryCredentials {
  Credentials credentials;
  std::optional<uint64_t> expires_ns;  // since 1970
};

struct FetchLimits {
  std::stop_token stop;
  std::chrono::milliseconds timeout;  // for each request; zero: connect_timeout plus stall_timeout
};

class CredentialProvider {
 public:
  virtual ~CredentialProvider() = default;

  // Throws Error, with CHR_E_IO or CHR_E_TIMEOUT if a retry may succeed. The message contains no secret.
  virtual TemporaryCredentials Fetch(const FetchLimits& limits) const = 0;
};

}  // namespace chronik_sink_common
