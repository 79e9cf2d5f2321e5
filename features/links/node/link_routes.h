// SPDX-License-Identifier: Apache-2.0
// The routes under /v1/links.
#pragma once

#include "features/links/pure/admin.h"
#include "kernel/admin/route.h"

namespace chronik::admin {

// A link may copy ACLs only if `accepts_acls` is OK.
Routes LinkRoutes(link::Admin& links, const Status& accepts_acls);

}  // namespace chronik::admin
