// SPDX-License-Identifier: Apache-2.0
// Explains a response that says the bucket is at another endpoint or in another region.
#pragma once

#include <string>

#include "plugins/snapshot_s3/common.h"

namespace chronik_snapshot_s3 {

// Returns advice on the options `endpoint` and `region`, or an empty string if `response` is about something else.
// `region` is the configured one. The result contains text from the server.
std::string BucketLocationAdvice(const HttpResponse& response, const std::string& bucket, const std::string& region);

}  // namespace chronik_snapshot_s3
