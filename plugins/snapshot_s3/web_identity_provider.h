// SPDX-License-Identifier: Apache-2.0
// Exchanges an OpenID Connect token for the credentials of a role, with AssumeRoleWithWebIdentity of STS.
#pragma once

#include <chronik/sdk/host.h>

#include "plugins/snapshot_s3/common.h"

namespace chronik_snapshot_s3 {

class WebIdentityProvider final : public CredentialProvider {
 public:
  explicit WebIdentityProvider(const chronik::sdk::Host& host) : host_(host) {}

  TemporaryCredentials Fetch(const FetchLimits& limits) const override;

 private:
  const chronik::sdk::Host& host_;
};

}  // namespace chronik_snapshot_s3
