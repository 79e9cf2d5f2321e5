// SPDX-License-Identifier: Apache-2.0
// The error responses of the admin endpoint.
#pragma once

#include <string>

#include "kernel/admin/http.h"
#include "kernel/base/result.h"

namespace chronik::admin {

Response BadRequest(const std::string& message);
// The status tells a script whether to correct the request, to retry it, or to investigate.
Response Failed(const Error& error);

}  // namespace chronik::admin
