// SPDX-License-Identifier: Apache-2.0
// Signs requests with AWS Signature Version 4. libcurl 7.88 can do that too, but it sorts whole header lines, which
// gives a wrong signature if one header's name is a prefix of another's.
#pragma once

#include <ctime>
#include <string>

#include "plugins/snapshot_s3/common.h"
#include "plugins/snapshot_s3/credentials.h"

namespace chronik_snapshot_s3 {

// Adds the Authorization header and the headers that it requires. The path of the URL must need no percent-encoding.
void SignV4(const Credentials& credentials, const std::string& region, std::time_t now, HttpRequest* request);

}  // namespace chronik_snapshot_s3
