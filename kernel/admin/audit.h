// SPDX-License-Identifier: Apache-2.0
// Records the changing requests of the admin endpoint in the audit log.
#pragma once

#include <string>

#include "kernel/admin/http.h"
#include "kernel/security/audit.h"

namespace chronik::admin {

// Returns a Respond that records the request with its result and then calls `respond`. The event's detail is
// Response::change. If that is empty and the request was not rejected as invalid, it is `arguments`.
Respond Audited(security::AuditSink& audit, const Request& request, std::string arguments, Respond respond);

// The topic parameter and the body. Only for routes that take no secret and reject unknown fields.
std::string ArgumentsOf(const Request& request);

}  // namespace chronik::admin
