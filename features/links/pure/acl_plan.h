// SPDX-License-Identifier: Apache-2.0
// Follows the ACLs of a link's source. Pure.
#pragma once

#include "features/links/pure/plan.h"

namespace chronik::link {

// Removes no ACL, because clients that have moved may depend on one that the source no longer needs. Returns whether
// the plan adds any.
bool PlanAcls(const Round& round, Plan& plan);

}  // namespace chronik::link
