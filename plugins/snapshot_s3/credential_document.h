// SPDX-License-Identifier: Apache-2.0
// Parses the responses of credential services. No error quotes a response, because it holds secrets.
#pragma once

#include <string>

#include "plugins/snapshot_s3/common.h"

namespace chronik_snapshot_s3 {

// Parse the JSON of the container and instance metadata services, and the XML of STS. Both throw Error(CHR_E_IO) that
// starts with `service` if the document is incomplete.
TemporaryCredentials ParseJsonCredentials(const std::string& service, const std::string& json);
TemporaryCredentials ParseStsCredentials(const std::string& service, const std::string& xml);

}  // namespace chronik_snapshot_s3
