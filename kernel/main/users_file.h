// SPDX-License-Identifier: Apache-2.0
// Reads a file of users with their password hashes; security/users_text.h has the format.
#pragma once

#include <string>
#include <vector>

#include "kernel/base/result.h"
#include "kernel/metadata/client_commands.h"

namespace chronik::main {

// kConfig names the file, and the setting `key` that it is the value of.
Result<std::vector<metadata::ChangeUser>> ReadUsersFile(const std::string& key, const std::string& file);

}  // namespace chronik::main
