// SPDX-License-Identifier: Apache-2.0
// The admin routes of diagnostics. Each describes only its own node.
#pragma once

#include "features/diagnostics/node/diagnostics_service.h"
#include "kernel/admin/http.h"

namespace chronik::diagnostics {

// Parameters: about, subject, limit.
void ListEvents(DiagnosticsService& service, const admin::Request& request, admin::Respond respond);
// Parameters: principal, client_id, sort, limit. `field` names the response's array.
void ListClients(DiagnosticsService& service, DiagnosticsService::List list, const char* field,
                 const admin::Request& request, admin::Respond respond);

// The open transactions that this node coordinates.
void ListOpenTransactions(broker::BrokerNode& node, const admin::Request& request, admin::Respond respond);

}  // namespace chronik::diagnostics
