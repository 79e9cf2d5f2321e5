// SPDX-License-Identifier: Apache-2.0
// The routes under /v1/users. No response or audit detail contains a password or a key.
#pragma once

#include "kernel/admin/revocation.h"
#include "kernel/admin/route.h"

namespace chronik::admin {

Routes UserRoutes(const AccessParts& parts);

}  // namespace chronik::admin
