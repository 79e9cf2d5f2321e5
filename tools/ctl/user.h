// SPDX-License-Identifier: Apache-2.0
// chronikctl user: the cluster's users, through the admin endpoint. Passwords come from standard input.
#pragma once

#include <string>

#include "tools/ctl/command.h"

namespace chronik::ctl {

int UserList(const Globals& globals);
int UserCreate(const Globals& globals, const std::string& name);
int UserSetPassword(const Globals& globals, const std::string& name);
int UserDelete(const Globals& globals, const std::string& name, bool force);

}  // namespace chronik::ctl
