// SPDX-License-Identifier: Apache-2.0
// Finds the reasons for which a deletion needs --force.
#pragma once

#include <set>
#include <string>

#include "tools/ctl/command.h"

namespace chronik::ctl {

// Failure(kFailed) if applications use the topic, or if that cannot be told.
void RefuseTopicInUse(const Globals& globals, const std::string& topic);

// The stored users that security.super_users names. `globals` must have its admin route. A client that may not read
// the config gets none; it is no super user, and keeps the right to create a deleted one again.
std::set<std::string> SuperUsersWithPassword(const Globals& globals);

}  // namespace chronik::ctl
