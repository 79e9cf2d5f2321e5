// SPDX-License-Identifier: Apache-2.0
// Reads a small document from an http, https or file URL.
#pragma once

#include <atomic>
#include <string>

#include "kernel/base/result.h"

namespace chronik::auth {

// Blocks for ten seconds at most, or until `cancelled` is set. Follows no redirect. `ca_file` empty: the system's
// authorities. `token_file`, unless empty, holds a bearer token.
Result<std::string> Download(const std::string& url, const std::string& ca_file, const std::string& token_file,
                             const std::atomic<bool>& cancelled);

}  // namespace chronik::auth
