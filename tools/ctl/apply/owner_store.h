// SPDX-License-Identifier: Apache-2.0
// Reads and writes the owners that the cluster stores; see kernel/metadata/owners.h. They take the same way as their
// objects, and so need no other connection: the admin API for users and ACLs, and Kafka's protocol for the rest.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "tools/ctl/command.h"

namespace chronik::ctl {

using OwnersByKey = std::map<std::string, std::string>;

OwnersByKey ReadOwners(const Globals& globals, std::string_view kind);
// Returns the refusals for lack of a right. Throws Failure for any other error.
std::vector<std::string> WriteOwners(const Globals& globals, const std::vector<std::string>& keys,
                                     const std::string& owner);

}  // namespace chronik::ctl
