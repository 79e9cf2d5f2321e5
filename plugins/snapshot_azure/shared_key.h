// SPDX-License-Identifier: Apache-2.0
// Signs a request with an account key, in Azure's Shared Key scheme.
#pragma once

#include <string>

#include "plugins/sink_common/http_client.h"

namespace chronik_snapshot_azure {

// Returns the Authorization header. `key` holds the decoded bytes, and `request` all other headers.
std::string SharedKeyHeader(const std::string& account, const std::string& key,
                            const chronik_sink_common::HttpRequest& request);

}  // namespace chronik_snapshot_azure
