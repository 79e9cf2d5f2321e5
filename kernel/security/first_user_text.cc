// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/first_user_text.h"

#include <sstream>

#include "kernel/security/password_hashes.h"
#include "kernel/security/scram.h"

namespace chronik::security {

std::string FormatFirstUser(const metadata::ChangeUser& user) {
  std::string text = user.name + "\n";
  for (const auto& [mechanism, credential] : user.credentials) text += FormatHash(mechanism, *credential) + "\n";
  return text;
}

Result<metadata::ChangeUser> ParseFirstUser(const std::string& text) {
  std::istringstream lines(text);
  metadata::ChangeUser user;
  std::getline(lines, user.name);
  if (user.name.ends_with('\r')) user.name.pop_back();
  if (user.name.empty() || user.name.size() > kMaxUserBytes)
    return Error{ErrorCode::kConfig, "line 1 is not a user's name"};
  int number = 2;
  for (std::string line; std::getline(lines, line); ++number) {
    if (line.empty() || AddHash(line, user)) continue;
    return Error{ErrorCode::kConfig,
                 "line " + std::to_string(number) + " is not MECHANISM ITERATIONS SALT STORED_KEY SERVER_KEY"};
  }
  if (user.credentials.empty()) return Error{ErrorCode::kConfig, "the file has no password hash"};
  return user;
}

}  // namespace chronik::security
