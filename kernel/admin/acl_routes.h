// SPDX-License-Identifier: Apache-2.0
// The routes under /v1/acls. They also work with security.authorization = false, so that ACLs can exist before it is
// on.
#pragma once

#include "kernel/admin/revocation.h"
#include "kernel/admin/route.h"

namespace chronik::admin {

Routes AclRoutes(const AccessParts& parts);

}  // namespace chronik::admin
