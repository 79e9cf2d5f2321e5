// SPDX-License-Identifier: Apache-2.0
// Fetches credentials for `web_identity`, `container` and `instance_role`. Options go before the environment.
#pragma once

#include <string>

#include <chronik/sdk/aws_credentials.h>
#include <chronik/sdk/host.h>

#include "plugins/snapshot_s3/common.h"

namespace chronik_snapshot_s3 {

class AwsProvider final : public CredentialProvider {
 public:
  explicit AwsProvider(const chronik::sdk::Host& host) : host_(host) {}

  TemporaryCredentials Fetch(const FetchLimits& limits) const override;

 private:
  const chronik::sdk::Host& host_;
};

// For AwsServices::field. A document that is cut off has no fields.
std::string DocumentField(const std::string& body, const char* name);

}  // namespace chronik_snapshot_s3
