// SPDX-License-Identifier: Apache-2.0
// The interface of a service that issues temporary credentials.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <stop_token>

#include "plugins/snapshot_s3/credentials.h"

namespace chronik_snapshot_s3 {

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

}  // namespace chronik_snapshot_s3
