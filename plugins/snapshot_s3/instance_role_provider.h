// SPDX-License-Identifier: Apache-2.0
// Fetches the credentials of an EC2 instance's role with version 2 of the instance metadata service (IMDSv2).
#pragma once

#include <chronik/sdk/host.h>

#include "plugins/snapshot_s3/common.h"

namespace chronik_snapshot_s3 {

class InstanceRoleProvider final : public CredentialProvider {
 public:
  explicit InstanceRoleProvider(const chronik::sdk::Host& host) : host_(host) {}

  TemporaryCredentials Fetch(const FetchLimits& limits) const override;

 private:
  const chronik::sdk::Host& host_;
};

}  // namespace chronik_snapshot_s3
