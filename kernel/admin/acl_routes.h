// SPDX-License-Identifier: Apache-2.0
// The routes under /v1/acls. They do not depend on security.authorization, so that ACLs can exist before it is on.
#pragma once

#include "kernel/admin/http.h"
#include "kernel/broker/admin.h"

namespace chronik::admin {

void ListAcls(broker::Admin& broker, const Request& request, Respond respond);
void CreateAcls(broker::Admin& broker, const Request& request, Respond respond);
void DeleteAcls(broker::Admin& broker, const Request& request, Respond respond);

}  // namespace chronik::admin
