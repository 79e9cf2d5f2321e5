// SPDX-License-Identifier: Apache-2.0
// Fetches credentials from the agent of ECS or of EKS Pod Identity.
#pragma once

#include <chronik/sdk/host.h>

#include "plugins/snapshot_s3/common.h"

namespace chronik_snapshot_s3 {

class ContainerProvider final : public CredentialProvider {
 public:
  explicit ContainerProvider(const chronik::sdk::Host& host) : host_(host) {}

  TemporaryCredentials Fetch(const FetchLimits& limits) const override;

 private:
  const chronik::sdk::Host& host_;
};

// Returns whether AWS_CONTAINER_CREDENTIALS_FULL_URI may name `url`. Plain http exposes the authorization token and the
// credentials, so it is limited to loopback and the link-local addresses of the agents.
bool IsAllowedContainerUrl(const Url& url);

}  // namespace chronik_snapshot_s3
