// SPDX-License-Identifier: Apache-2.0
// The content of security.first_user_file and of a listener's plain_users_file. A user has a line with the name, and
// then one for each mechanism,
//   SCRAM-SHA-512 ITERATIONS SALT STORED_KEY SERVER_KEY
// with the last three in base64. An empty line separates users. The text has no password.
#pragma once

#include <string>
#include <vector>

#include "kernel/base/result.h"
#include "kernel/metadata/client_commands.h"

namespace chronik::security {

std::string FormatUser(const metadata::ChangeUser& user);
// kConfig names the line, and quotes nothing of it.
Result<std::vector<metadata::ChangeUser>> ParseUsers(const std::string& text);

}  // namespace chronik::security
