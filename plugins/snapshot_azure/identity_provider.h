// SPDX-License-Identifier: Apache-2.0
// Fetches an access token for Azure Storage: from Microsoft Entra ID for a workload identity, or from the virtual
// machine's metadata service for a managed identity.
#pragma once

#include <chronik/sdk/host.h>

#include "plugins/sink_common/credential_provider.h"

namespace chronik_snapshot_azure {

class IdentityProvider final : public chronik_sink_common::CredentialProvider {
 public:
  explicit IdentityProvider(const chronik::sdk::Host& host) : host_(host) {}

  chronik_sink_common::TemporaryCredentials Fetch(const chronik_sink_common::FetchLimits& limits) const override;

 private:
  const chronik::sdk::Host& host_;
};

}  // namespace chronik_snapshot_azure
