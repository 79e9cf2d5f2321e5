// SPDX-License-Identifier: Apache-2.0
// Interprets an error response of the blob service.
#pragma once

#include <string>

#include "plugins/sink_common/retrier.h"
#include "plugins/snapshot_azure/authorizer.h"

namespace chronik_snapshot_azure {

// The text contains no secret of `grant`. Only a missing blob is CHR_E_NOT_FOUND, so that a wrong container or endpoint
// is not taken for lost data.
chronik_sink_common::Failure BlobFailure(const chronik_sink_common::HttpResponse& response,
                                         const Authorizer::Grant& grant);

}  // namespace chronik_snapshot_azure
