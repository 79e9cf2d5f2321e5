// SPDX-License-Identifier: Apache-2.0
// Parses the responses of credential services. No error quotes a response, because it holds secrets.
#pragma once

#include <string>

#include "plugins/snapshot_s3/credential_provider.h"

namespace chronik_snapshot_s3 {

// Parse the JSON of the container and instance metadata services, and the XML of STS. Both throw Error(CHR_E_IO) that
// starts with `service` if the document is incomplete.
TemporaryCredentials ParseJsonCredentials(const std::string& service, const std::string& json);
TemporaryCredentials ParseStsCredentials(const std::string& service, const std::string& xml);

struct ServiceError {
  std::string code;
  std::string message;  // may echo a token
};

// Extracts the code and the message of an error in XML or JSON. Both are empty for any other text.
ServiceError ParseServiceError(const std::string& body);

}  // namespace chronik_snapshot_s3
