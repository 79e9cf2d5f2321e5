// SPDX-License-Identifier: Apache-2.0
// Fetches an access token from the metadata server of Google Kubernetes Engine or Compute Engine.
#pragma once

#include <chronik/sdk/host.h>

#include "plugins/snapshot_s3/common.h"

namespace chronik_snapshot_s3 {

class GoogleIdentityProvider final : public CredentialProvider {
 public:
  explicit GoogleIdentityProvider(const chronik::sdk::Host& host) : host_(host) {}

  static bool IsSelected(const chronik::sdk::Host& host) { return host.GetString("credentials") == "google_identity"; }
  // Throws Error(CHR_E_CONFIG) for options that cannot work with an access token.
  static void Validate(const chronik::sdk::Host& host);

  TemporaryCredentials Fetch(const FetchLimits& limits) const override;

 private:
  const chronik::sdk::Host& host_;
};

}  // namespace chronik_snapshot_s3
